import type { ClusterMember } from "@revoada/formation";
import {
  isFabricError,
  type Clock,
  type ClusterNode,
  type ClusterNodes,
  type Formation,
  type Member,
  type MembershipView,
  type NodeId,
  type NodeRecord,
} from "@revoada/fabric";
import { nameKey, type NodeNames, releaseOf } from "@revoada/formation/internal";
import { alignedDelayMs } from "@revoada/utils";

export { nameKey };

/** How often a node without a replica polls for formation changes. */
const pollMs = 500;
const orderTimeoutMs = 30_000;

/** `<host>-<first characters of the id>`: the name of a new node that is given none. */
export function defaultNodeName(host: string, id: NodeId): string {
  const label = host
    .toLowerCase()
    .split(".", 1)
    .join("")
    .replaceAll(/[^a-z0-9-]/g, "-")
    .replaceAll(/^-+|-+$/g, "")
    .slice(0, 50);
  return `${label === "" ? "node" : label}-${id.slice(0, 6)}`;
}

/** The nodes of a running cluster, for faces, scheduler and agent. */
export class RunningNodes implements ClusterNodes, Disposable {
  readonly #cluster: ClusterMember;
  readonly #clock: Clock;
  readonly #listeners = new Set<() => void>();
  readonly #abort = new AbortController();
  readonly #stopWatching: () => void;
  readonly #stopFollowing: () => void;
  #leader: NodeId | undefined;
  #generation = -1;
  #namesRevision = 0;
  #listed: { readonly sources: readonly unknown[]; readonly nodes: readonly ClusterNode[] } | undefined;

  constructor(cluster: ClusterMember, clock: Clock) {
    this.#cluster = cluster;
    this.#clock = clock;
    const { machine, consensus } = cluster.replica();
    const membership = cluster.gossip();
    this.#stopWatching = machine.onApplied(() => this.#look());
    this.#stopFollowing = consensus.onChange(({ leader }) => {
      if (leader === this.#leader || !cluster.isRunning()) return;
      this.#leader = leader;
      this.#notify();
    });
    void this.#followMembership(membership.changes({ signal: this.#abort.signal }));
    this.#lookAgain();
  }

  [Symbol.dispose](): void {
    this.#stopWatching();
    this.#stopFollowing();
    this.#abort.abort();
    this.#listeners.clear();
  }

  formation(): Formation {
    return this.#cluster.formation();
  }

  membership(): MembershipView {
    return this.#cluster.gossip().view();
  }

  leader(): NodeId | undefined {
    const replica = this.#cluster.replica();
    return replica.consensus.status().leader ?? replica.likelyLeadership()?.leader;
  }

  /** Many listeners ask after each change of each member, so they share one list. */
  list(): readonly ClusterNode[] {
    const formation = this.formation();
    const view = this.membership();
    const names = this.#cluster.names();
    const sources = [formation, view, names.revision];
    if (this.#listed?.sources.every((one, at) => one === sources[at]) !== true)
      this.#listed = { sources, nodes: listNodes(formation, view, names) };
    return this.#listed.nodes;
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async order(verb: "cordon" | "restore" | "remove", node: NodeId): Promise<void> {
    const options = { timeoutMs: orderTimeoutMs };
    if (verb === "remove") await this.#cluster.remove(node, options);
    else await this.#cluster.shift({ verb, node, dryRun: false }, options);
  }

  async checkOrder(verb: "cordon" | "restore" | "remove", node: NodeId): Promise<void> {
    // Only a voter's removal can be refused. It begins with a quarantine, which moves the seat.
    if (verb === "remove" && this.formation().nodes.get(node)?.replica !== "voter") return;
    const order = { verb: verb === "remove" ? "quarantine" : verb, node, dryRun: true } as const;
    await this.#cluster.shift(order, { timeoutMs: orderTimeoutMs });
  }

  #look(): void {
    const { generation } = this.#cluster.formation();
    const { revision } = this.#cluster.names();
    if (generation === this.#generation && revision === this.#namesRevision) return;
    this.#namesRevision = revision;
    this.#generation = generation;
    this.#notify();
  }

  #lookAgain(): void {
    if (this.#abort.signal.aborted) return;
    if (this.#cluster.isRunning()) this.#look();
    this.#clock.schedule(alignedDelayMs(pollMs, this.#clock), () => this.#lookAgain());
  }

  #notify(): void {
    for (const listener of this.#listeners) listener();
  }

  async #followMembership(changes: AsyncIterable<unknown>): Promise<void> {
    try {
      for await (const _change of changes) this.#notify();
    } catch (error) {
      if (!isFabricError(error)) throw error;
    }
  }
}

/** The names of a cluster, as far as they are committed. */
type CommittedNames = Pick<NodeNames, "of" | "isDisplaced">;

/**
 * One node for each name. Of the two keys of a rotation it is the next one, once that has been heard. Members whose name was taken over are left out.
 */
export function listNodes(formation: Formation, { members }: MembershipView, names: CommittedNames): ClusterNode[] {
  const hidden = new Set<NodeId>();
  for (const [id, { succeeds }] of formation.nodes) {
    if (succeeds !== undefined) hidden.add(members.get(id)?.keys.has(nameKey) === true ? succeeds : id);
    if (names.isDisplaced(id)) hidden.add(id);
  }
  const rank = ({ id, isAlive }: ClusterNode): number => (names.of(id) === undefined ? (isAlive ? 1 : 2) : 0);
  const taken = new Set<string>();
  return [...formation.nodes]
    .filter(([id]) => !hidden.has(id))
    .map(([id, record]) => describe(id, record, members.get(id), names.of(id)))
    .toSorted((one, other) => rank(one) - rank(other) || (one.id < other.id ? -1 : 1))
    .map((node) => {
      // Names that are not committed may clash. The later node gets its id as a suffix.
      const name = taken.has(node.name) ? `${node.name}-${node.id.slice(0, 6)}` : node.name;
      taken.add(name);
      return { ...node, name };
    })
    .toSorted((one, other) => (one.name < other.name ? -1 : 1));
}

function describe(
  id: NodeId,
  { zone, limitedTo }: NodeRecord,
  member: Member | undefined,
  committed: string | undefined,
): ClusterNode {
  const facts = new Map([["zone", zone], ...(member?.keys ?? [])]);
  // It cannot serve that API, and the Service `kubernetes` would send the requests of pods to it.
  if (limitedTo !== undefined) facts.delete("face.kubernetes");
  if (committed !== undefined) facts.set(nameKey, committed);
  const release = releaseOf(member);
  if (release !== undefined) facts.set("version", release);
  return {
    id,
    name: facts.get(nameKey) ?? defaultNodeName("node", id),
    addresses: member?.addresses ?? [],
    isAlive: member?.status === "alive" || member?.status === "suspect",
    facts,
  };
}

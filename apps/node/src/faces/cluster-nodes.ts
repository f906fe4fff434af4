import type { Cluster } from "@revoada/cluster";
import {
  isFabricError,
  type Clock,
  type ClusterNode,
  type ClusterNodes,
  type Formation,
  type Member,
  type MembershipView,
  type NodeId,
} from "@revoada/fabric";

/** The gossip key of a node's name. */
export const nameKey = "name";

/** How often a node without a replica polls for formation changes. */
const pollMs = 500;
const orderTimeoutMs = 30_000;

/** `<host>-<first characters of the id>`: unique, and the same after each restart. */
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
  readonly #cluster: Cluster;
  readonly #clock: Clock;
  readonly #listeners = new Set<() => void>();
  readonly #abort = new AbortController();
  readonly #stopWatching: () => void;
  #generation = -1;

  constructor(cluster: Cluster, clock: Clock) {
    this.#cluster = cluster;
    this.#clock = clock;
    const { machine, membership } = cluster.running();
    this.#stopWatching = machine.onApplied(() => this.#look());
    void this.#followMembership(membership.changes({ signal: this.#abort.signal }));
    this.#lookAgain();
  }

  [Symbol.dispose](): void {
    this.#stopWatching();
    this.#abort.abort();
    this.#listeners.clear();
  }

  formation(): Formation {
    return this.#cluster.formation();
  }

  membership(): MembershipView {
    return this.#cluster.running().membership.view();
  }

  leader(): NodeId | undefined {
    const running = this.#cluster.running();
    return running.consensus.status().leader ?? running.likelyLeadership()?.leader;
  }

  list(): readonly ClusterNode[] {
    const { members } = this.membership();
    const nodes = [...this.formation().nodes].map(([id, record]) => describe(id, record.zone, members.get(id)));
    const taken = new Set<string>();
    return nodes
      .toSorted((one, other) => (one.id < other.id ? -1 : 1))
      .map((node) => {
        // If two nodes have the same name, the one with the higher id gets it as a suffix.
        const name = taken.has(node.name) ? `${node.name}-${node.id.slice(0, 6)}` : node.name;
        taken.add(name);
        return { ...node, name };
      })
      .toSorted((one, other) => (one.name < other.name ? -1 : 1));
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

  #look(): void {
    const { generation } = this.#cluster.formation();
    if (generation === this.#generation) return;
    this.#generation = generation;
    this.#notify();
  }

  #lookAgain(): void {
    if (this.#abort.signal.aborted) return;
    if (this.#cluster.isRunning()) this.#look();
    this.#clock.schedule(pollMs, () => this.#lookAgain());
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

function describe(id: NodeId, zone: string, member: Member | undefined): ClusterNode {
  const facts = new Map([["zone", zone], ...(member?.keys ?? [])]);
  return {
    id,
    name: facts.get(nameKey) ?? defaultNodeName("node", id),
    addresses: member?.addresses ?? [],
    isAlive: member?.status === "alive" || member?.status === "suspect",
    facts,
  };
}

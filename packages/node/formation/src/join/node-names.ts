import {
  InvalidValueError,
  isFabricError,
  type LimitedRole,
  type NodeId,
  type NodeRecord,
  parseNodeId,
} from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { askLeader, retryWhileRetryable } from "../ask-leader.ts";
import { encodeCanonical, openMessage } from "../codec.ts";
import { CommandRefusedError, NameLostError, NameTakenError, refusedForNow } from "../errors.ts";
import { replicasByPreference } from "../gossip-keys.ts";
import { sealEnvelope } from "../machine/envelope.ts";
import {
  displaced,
  encodeNameCommand,
  isRemovedName,
  noNames,
  parseNodeName,
  removedName,
  type NameCommand,
  type Names,
} from "../machine/names.ts";
import { openResult } from "../machine/result.ts";
import type { LeaderTools } from "../operator/tools.ts";
import { protocols } from "../protocols.ts";
import { judgeMember, judgeNewcomer, nameKey, type NameFacts } from "./name-rules.ts";

const requestTimeoutMs = 10_000;
/** Short, so that a request that an outage swallowed is soon repeated. */
const peerTimeoutMs = 2_000;

/**
 * The committed names of the members. Replicas read them from their state, other nodes fetch them from a replica.
 *
 * A member that has not claimed its name yet goes by the one in its gossip.
 */
export class NodeNames {
  readonly #options: LeaderTools;
  readonly #withdrawals: (() => void)[] = [];
  /** On the leader: the names of admissions in progress. */
  readonly #admitting = new Set<string>();
  readonly #onFetched: (() => void) | undefined;
  #fetched: Names = noNames;
  #fetches = 0;

  constructor(options: LeaderTools, onFetched?: () => void) {
    this.#onFetched = onFetched;
    this.#options = options;
    const { transport } = options;
    try {
      this.#withdrawals.push(
        transport.handle(protocols.name, { onRequest: (payload, { peer }) => this.#serveClaim(payload, peer) }),
      );
      this.#withdrawals.push(transport.handle(protocols.names, { onRequest: async () => encodeNames(this.#names()) }));
    } catch (error) {
      this.stop();
      throw error;
    }
  }

  stop(): void {
    for (const withdraw of this.#withdrawals) withdraw();
  }

  /** Rises with each change of the names that this node knows. */
  get revision(): number {
    return this.#names().revision;
  }

  /** The committed name of a member. Both keys of a rotation have it. */
  of(node: NodeId): string | undefined {
    return this.isDisplaced(node) ? undefined : this.#names().byNode.get(node);
  }

  /** True for a member whose name a new node has taken over, or that is removed. It never gets a name again. */
  isDisplaced(node: NodeId): boolean {
    return this.#names().byNode.get(node) === displaced || this.isRemoved(node);
  }

  /** True for a removed voter that is in the formation only until another node takes its seat. */
  isRemoved(node: NodeId): boolean {
    return isRemovedName(this.#names().byNode.get(node));
  }

  /** On the leader: frees the name of a dead voter, and records its removal. */
  async markRemoved(node: NodeId): Promise<void> {
    if (!this.isRemoved(node)) await this.#commit({ node, name: removedName(node), replaces: [] });
  }

  /** On a node without a replica, fetches the names if those that it knows do not fit the formation and gossip. Rejects as a request does. */
  async refresh(): Promise<void> {
    const { transport } = this.#options;
    const { names, formation, view, uncommitted } = this.#facts();
    if (formation === this.#options.machine.formation.state?.formation) return;
    const isKnown = (id: NodeId): boolean => {
      if (this.isDisplaced(id)) return true;
      // Its name is about to be freed, which gossip does not show.
      if (isRelievedDeadVoter(formation.nodes.get(id))) return false;
      const name = names.byNode.get(id);
      return name !== undefined && name === (uncommitted(id) ?? name);
    };
    if ([...formation.nodes.keys()].every(isKnown)) return;
    const replicas = replicasByPreference(formation, view).filter(
      (id) => !this.isRemoved(id) && !isRelievedDeadVoter(formation.nodes.get(id)),
    );
    const replica = replicas[this.#fetches++ % replicas.length];
    if (replica === undefined) return;
    const request = encodeCanonical({ version: 1 });
    const fetched = decodeNames(
      await transport.request(replica, protocols.names, request, { timeoutMs: peerTimeoutMs }),
    );
    if (fetched.revision <= this.#fetched.revision) return;
    this.#fetched = fetched;
    this.#onFetched?.();
  }

  /**
   * Has the leader confirm this node's name and commit it. Waits for a leader until the signal aborts, and resolves with the monotonic time at
   * which it sent the request that was answered. Rejects with `CLUSTER_NAME_TAKEN` or `CLUSTER_NAME_LOST`.
   */
  async claim(name: string, options: { readonly isStarting: boolean; readonly signal: AbortSignal }): Promise<number> {
    const { isStarting, signal } = options;
    const claim = { node: this.#options.attestor.identity.id, name, isStarting };
    let askedMs = 0;
    await retryWhileRetryable(this.#options, "claiming the name", signal, () => {
      if (this.isRemoved(claim.node)) throw new NameLostError(name, "removal");
      askedMs = this.#options.clock.monotonicMs();
      return askLeader(this.#options, {
        protocol: protocols.name,
        payload: encodeCanonical({ version: 1, name, isStarting }),
        decode: () => undefined,
        onLeader: () => this.#claimHere(claim),
        signal,
        timeoutMs: peerTimeoutMs,
      });
    });
    return askedMs;
  }

  /** On the leader: checks a new node's name, has `admit` commit its admission, and commits the name. Rejects with `CLUSTER_NAME_TAKEN`. */
  async admit(
    newcomer: { readonly node: NodeId; readonly name: string; readonly limitedTo?: LimitedRole },
    admit: () => Promise<void>,
  ): Promise<void> {
    const { consensus, logger } = this.#options;
    const { node, name } = newcomer;
    if (this.#admitting.has(name)) throw new NameTakenError(`another node is joining under the name ${name}`, true);
    this.#admitting.add(name);
    try {
      await consensus.readBarrier({ timeoutMs: requestTimeoutMs });
      if (this.isDisplaced(node)) throw new NameTakenError("another machine took the name of this node over");
      const replaces = judgeNewcomer(this.#facts(), newcomer);
      await admit();
      if (this.of(node) !== name) await this.#commit({ node, name, replaces });
      for (const id of replaces)
        logger.warn("a new node took over the name of a dead one", { name, node: shortId(node), from: shortId(id) });
    } finally {
      this.#admitting.delete(name);
    }
  }

  #names(): Names {
    const applied = this.#options.machine.formation.state?.names ?? noNames;
    return applied.revision >= this.#fetched.revision ? applied : this.#fetched;
  }

  #facts(): NameFacts {
    const { formationView, membership, clock } = this.#options;
    const view = membership.view();
    const uncommitted = (id: NodeId): string | undefined => view.members.get(id)?.keys.get(nameKey);
    return { names: this.#names(), formation: formationView.formation(), view, wallMs: clock.wallMs(), uncommitted };
  }

  async #serveClaim(payload: Uint8Array, peer: NodeId): Promise<Uint8Array> {
    const fields = openMessage(payload, "name");
    const name = parseNodeName(fields.take("name"), "name.name");
    const isStarting = fields.boolean("isStarting");
    fields.finish();
    await this.#claimHere({ node: peer, name, isStarting });
    return encodeCanonical({ version: 1 });
  }

  async #claimHere(claim: Parameters<typeof judgeMember>[1]): Promise<void> {
    const { consensus } = this.#options;
    const { node, name } = claim;
    if (consensus.status().role !== "leader") throw refusedForNow("RAFT_NOT_LEADER", "this node does not lead");
    await consensus.readBarrier({ timeoutMs: requestTimeoutMs });
    judgeMember(this.#facts(), claim);
    if (this.of(node) === undefined) await this.#commit({ node, name, replaces: [] });
  }

  async #commit(command: NameCommand): Promise<void> {
    const envelope = sealEnvelope("name", encodeNameCommand(command));
    try {
      openResult((await this.#options.consensus.propose(envelope, { timeoutMs: requestTimeoutMs })).result);
    } catch (error) {
      if (!isFabricError(error, "RAFT_OUTCOME_UNKNOWN")) throw error;
      // The command is safe to repeat.
      throw new CommandRefusedError("RAFT_NO_QUORUM", error.message, { retryable: true, cause: error });
    }
  }
}

function isRelievedDeadVoter(record: NodeRecord | undefined): boolean {
  return record?.state === "failed" && record.replica === "voter" && record.flags.includes("quarantined");
}

function encodeNames({ revision, byNode }: Names): Uint8Array {
  return encodeCanonical({ version: 1, revision, names: [...byNode] });
}

function decodeNames(bytes: Uint8Array): Names {
  const fields = openMessage(bytes, "names");
  const pairs = fields.take("names");
  if (!Array.isArray(pairs) || !pairs.every(Array.isArray)) throw new InvalidValueError("names", pairs, "pairs");
  const entries = (pairs as readonly (readonly unknown[])[]).map(
    ([id, name]) => [parseNodeId(id, "names"), name === displaced ? name : parseNodeName(name, "names")] as const,
  );
  return { revision: fields.number("revision"), byNode: new Map(entries) };
}

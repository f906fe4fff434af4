import {
  type Configuration,
  isFabricError,
  type Messenger,
  type NodeId,
  type Protocol,
  type ReplicaId,
  type StoreId,
} from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { setBounded } from "@revoada/utils";
import { maxReplicas, membersOf, voteResult } from "../core/configuration.ts";
import { type Affiliation, areKin, includesReplica } from "../core/kinship.ts";
import type { RaftCore } from "../core/raft-core.ts";
import type { Message } from "../core/types.ts";
import { RaftOtherGroupError, RaftVotersUnreachableError } from "../errors.ts";
import {
  decodeAffiliation,
  decodeInquiry,
  encodeAffiliation,
  encodeInquiry,
  identityIn,
  isStamp,
  sameStamp,
  type Stamp,
} from "../wire/identity.ts";
import type { ResolvedOptions } from "./options.ts";
import type { OwnIdentity } from "./own-identity.ts";

/** Asks a replica which group it belongs to. */
export const identityProtocol: Protocol = { name: "/revoada/raft-identity/1", channel: "consensus" };

type Options = Pick<
  ResolvedOptions<never, never>,
  "id" | "transport" | "clock" | "groupId" | "electionTimeoutMs" | "leaderWaitMs" | "mayLead" | "logger" | "metrics"
>;

/** A replica as the guard sees it. */
export interface IdentifiedReplica {
  core(): RaftCore;
  /** Sends a frame with nothing but the stamp. */
  refuse(leader: ReplicaId): void;
  fail(error: unknown): void;
}

/** Sends requests in the name of a replica's group. */
export interface Requester {
  readonly groupId: Uint8Array;
  readonly request: IdentityGuard["request"];
}

/** Without a guard, the group id is the identity, and each request has it anyway. */
export function requesterOf({ transport, groupId }: Options, guard: IdentityGuard | undefined): Requester {
  if (guard !== undefined) return { groupId, request: guard.request.bind(guard) };
  return {
    groupId,
    request: (peer, protocol, encode, options) => transport.request(peer, protocol, encode(), options),
  };
}

function senderOf({ from, fromStore }: Message): ReplicaId {
  return { id: from, storeId: fromStore };
}

function isFromLeader({ type }: Message): boolean {
  return type === "append" || type === "heartbeat";
}

/** Keeps the replicas of different groups apart. `core/kinship.ts` has the rule, and ALGORITHM.md the reasons. */
export class IdentityGuard {
  readonly own: OwnIdentity;
  readonly #options: Options;
  readonly #replica: IdentifiedReplica;
  /** Peers that were found to be of this group while one side had no identity. */
  readonly #kin = new Map<NodeId, StoreId>();
  /** Peers that were found to be of another group, until one of their frames is taken. */
  readonly #foreign = new Map<NodeId, StoreId>();
  /** Peers whose last frame had no stamp: they run a release before 0.7.0. */
  readonly #older = new Map<NodeId, StoreId>();
  /** The term in which each peer last answered this leader without an identity. */
  readonly #unnamedIn = new Map<NodeId, number>();
  /** The earliest time for the next inquiry about each stranger. */
  readonly #inquireAtMs = new Map<NodeId, number>();
  #isStopped = false;

  constructor(options: Options, own: OwnIdentity, replica: IdentifiedReplica) {
    this.#options = options;
    this.own = own;
    this.#replica = replica;
  }

  /** Answers inquiries until the returned function is called. */
  start(): () => void {
    const { transport, groupId } = this.#options;
    const withdraw = transport.handle(identityProtocol, {
      onRequest: async (payload) => {
        decodeInquiry(payload, groupId);
        return encodeAffiliation(groupId, this.#affiliation());
      },
    });
    return () => {
      this.#isStopped = true;
      this.own.stop();
      withdraw();
    };
  }

  /** True if that peer was last found to be of another group. */
  isForeign(peer: NodeId, storeId?: StoreId): boolean {
    const known = this.#foreign.get(peer);
    return known !== undefined && known === (storeId ?? known);
  }

  /** The peers of this leader that are of another group. */
  foreignMembers(): readonly NodeId[] {
    const core = this.#replica.core();
    return [...this.#foreign].filter(([id, storeId]) => core.hasPeer(id, storeId)).map(([id]) => id);
  }

  /** Returns false if the messages of a frame must be dropped. There is at least one. */
  hears(frame: readonly Message[]): boolean {
    const head = frame[0] as Message;
    // The core drops what is meant for another store.
    if (head.toStore !== this.own.self.storeId) return true;
    const stamp = isStamp(head) ? head : undefined;
    const first = stamp === undefined ? head : frame[1];
    if (stamp === undefined) setBounded(this.#older, head.from, head.fromStore, maxReplicas);
    else if (this.#older.size > 0) this.#older.delete(head.from);
    if (first === undefined) return this.#wasRefusedBy(senderOf(head));
    const isSame = stamp !== undefined && this.own.value !== undefined && sameStamp(stamp, this.own.stamp);
    if (!isSame && !this.#judge(first, stamp)) return false;
    if (this.#foreign.size > 0) this.#foreign.delete(head.from);
    return true;
  }

  /** Decides about a frame that does not carry this replica's identity. */
  #judge(message: Message, stamp: Stamp | undefined): boolean {
    const identity = stamp && identityIn(stamp);
    if (identity !== undefined && this.own.value !== undefined) return this.#refuse(message, true);
    if (!this.#knows(senderOf(message))) {
      if (stamp !== undefined) return this.#inquireAbout(message);
      // An earlier release cannot be asked. It may have joined while this replica was away, unless the group has an identity or is alive without it.
      if (this.own.value !== undefined) return this.#refuse(message, false);
      if (this.#replica.core().leader !== undefined) return false;
    }
    if (this.#kin.get(message.from) !== message.fromStore)
      setBounded(this.#kin, message.from, message.fromStore, maxReplicas);
    if (stamp !== undefined && this.own.value === undefined) this.#learn(message, identity);
    return true;
  }

  #knows(peer: ReplicaId): boolean {
    if (this.#kin.get(peer.id) === peer.storeId || this.#replica.core().hasPeer(peer.id, peer.storeId)) return true;
    const { identity, isBlank, members } = this.#affiliation();
    return (isBlank && identity === undefined) || includesReplica(members, peer);
  }

  /** Takes the identity of the current leader, or as a leader that of a member. A deposed leader may hold one that nobody else has learned. */
  #learn(message: Message, identity: string | undefined): void {
    const core = this.#replica.core();
    const isResponse = message.type === "append-response" || message.type === "heartbeat-response";
    const isAnswer = isResponse && message.term === core.term && core.hasPeer(message.from, message.fromStore);
    if (identity === undefined) {
      if (isAnswer) setBounded(this.#unnamedIn, message.from, message.term, 3 * maxReplicas);
      return;
    }
    const mayTeach = message.term >= core.term && this.#options.mayLead?.(message.from) !== false;
    if (isAnswer || (mayTeach && (isFromLeader(message) || this.#affiliation().isBlank))) this.own.take(identity);
  }

  /** Gives a stored group an identity, once every member has told its leader in this term that it has none. So no member ever holds another. */
  review(): void {
    if (this.own.value !== undefined) return;
    const core = this.#replica.core();
    const { configuration, term } = core;
    if (!core.isLeader || configuration === undefined || configuration.outgoing !== undefined) return;
    if (core.configurationIndex > core.commitIndex) return;
    const hasAnswered = ({ id, storeId }: ReplicaId): boolean =>
      id === this.#options.id || (this.#unnamedIn.get(id) === term && this.#kin.get(id) === storeId);
    if (!membersOf(configuration).every(hasAnswered)) return;
    this.own.take(this.own.invent());
    this.#options.logger.info("the group has gained an identity", { identity: this.own.value });
  }

  #wasRefusedBy(peer: ReplicaId): false {
    if (this.#replica.core().hasPeer(peer.id, peer.storeId) && this.#noteForeign(peer))
      this.#options.logger.error("a member takes no part", { error: new RaftOtherGroupError(peer.id) });
    return false;
  }

  /** Returns true if that is news. */
  #noteForeign({ id, storeId }: ReplicaId): boolean {
    const isNews = this.#foreign.get(id) !== storeId;
    setBounded(this.#foreign, id, storeId, maxReplicas);
    this.#kin.delete(id);
    return isNews;
  }

  /** Without `isCertain`, the sender may be a deposed leader that this group has removed. Its term is then an earlier one. */
  #refuse(message: Message, isCertain: boolean): false {
    const { id, logger, mayLead } = this.#options;
    const sender = senderOf(message);
    if (this.#noteForeign(sender)) logger.warn("ignoring a replica of another group", { peer: shortId(sender.id) });
    if (!isFromLeader(message) || mayLead?.(sender.id) === false) return false;
    this.#replica.refuse(sender);
    // Its users take a lone founder that was added elsewhere for a member there. A group of several is not ended by an outsider's mistake.
    const { members } = this.#affiliation();
    const isAlone = members.length === 1 && includesReplica(members, this.own.self);
    if (isAlone && (isCertain || message.term >= this.#replica.core().term))
      this.#replica.fail(new RaftOtherGroupError(id, sender.id));
    return false;
  }

  /** Drops a stranger's frame, and asks it whom it knows. Raft repeats what is lost. */
  #inquireAbout(message: Message): false {
    const { clock, electionTimeoutMs } = this.#options;
    const nowMs = clock.monotonicMs();
    if (nowMs < (this.#inquireAtMs.get(message.from) ?? nowMs)) return false;
    setBounded(this.#inquireAtMs, message.from, nowMs + electionTimeoutMs, maxReplicas);
    this.#inquire(message.from)
      .then((answer) => {
        if (typeof answer === "string" || answer.replica.storeId !== message.fromStore || this.#isStopped) return;
        if (areKin(this.#affiliation(), answer)) setBounded(this.#kin, message.from, message.fromStore, maxReplicas);
        else this.#refuse(message, false);
      })
      .catch((error: unknown) => this.#replica.fail(error));
    return false;
  }

  async #inquire(peer: NodeId, signal?: AbortSignal): Promise<Affiliation | "older release" | "silent"> {
    const { transport, groupId, leaderWaitMs, logger } = this.#options;
    try {
      const options = { timeoutMs: leaderWaitMs, ...(signal && { signal }) };
      const answer = await transport.request(peer, identityProtocol, encodeInquiry(groupId), options);
      return decodeAffiliation(answer, groupId, peer);
    } catch (error) {
      signal?.throwIfAborted();
      logger.debug("a replica did not say which group it belongs to", { peer: shortId(peer), error });
      return isFabricError(error, "TRANSPORT_UNSUPPORTED") ? "older release" : "silent";
    }
  }

  #affiliation(): Affiliation {
    const { configuration, firstIndex, lastIndex } = this.#replica.core();
    const { self, value } = this.own;
    const members = configuration === undefined ? [] : membersOf(configuration);
    // A replica that is being filled from the first entry has no configuration yet. One that is given other replicas' bootstrap founds nothing.
    const isBlank = configuration === undefined ? firstIndex === 1 : lastIndex === 0 && !includesReplica(members, self);
    return { replica: self, identity: value, isBlank, members };
  }

  /** Asks the replicas that a change adds or promotes. Rejects with `RAFT_OTHER_GROUP` or `RAFT_VOTERS_UNREACHABLE`. */
  async checkChange(target: Configuration, signal: AbortSignal | undefined): Promise<void> {
    const { voters = [], learners = [] } = this.#replica.core().configuration ?? {};
    const asked = [
      ...target.voters.filter((voter) => !includesReplica(voters, voter)),
      ...target.learners.filter((learner) => !includesReplica([...voters, ...learners], learner)),
    ].filter(({ id }) => id !== this.#options.id);
    const silent: ReplicaId[] = [];
    const ask = async (replica: ReplicaId): Promise<void> => {
      const answer = await this.#inquire(replica.id, signal);
      const isAnswered = typeof answer !== "string" && answer.replica.storeId === replica.storeId;
      const isForeign = isAnswered ? !areKin(answer, this.#affiliation()) : this.isForeign(replica.id, replica.storeId);
      if (isForeign) throw new RaftOtherGroupError(replica.id);
      if (!isAnswered && answer !== "older release") silent.push(replica);
    };
    await Promise.all(asked.map(ask));
    // Such a change could neither commit nor be taken back, and a silent replica may turn out to be of another group.
    if (voteResult(target, (voter) => !includesReplica(silent, voter)) !== "won")
      throw new RaftVotersUnreachableError(silent.map(({ id }) => id));
  }

  /**
   * Sends a request that names this replica's group. An earlier release refuses that as malformed, before it acts, and gets it again without.
   * `encode` is given an empty text if this replica has a history and no identity yet.
   */
  async request(
    peer: NodeId,
    protocol: Protocol,
    encode: (identity?: string) => Uint8Array,
    options: Parameters<Messenger["request"]>[3],
  ): Promise<Uint8Array> {
    const { transport } = this.#options;
    const identity = this.own.value ?? (this.#affiliation().isBlank ? undefined : "");
    if (identity !== undefined && !this.#older.has(peer)) {
      try {
        return await transport.request(peer, protocol, encode(identity), options);
      } catch (error) {
        if (!isFabricError(error, "RAFT_BAD_FRAME")) throw error;
      }
    }
    return await transport.request(peer, protocol, encode(), options);
  }

  /** Throws `RAFT_OTHER_GROUP` for a request that names another identity. */
  checkRequest(peer: NodeId, identity: string | undefined): void {
    if (identity && this.own.value !== undefined && identity !== this.own.value) throw new RaftOtherGroupError(peer);
  }

  /** Like {@link checkRequest}, and also asks a stranger if either side has no identity. Returns undefined if there is nothing to wait for. */
  checkForwarded(peer: NodeId, identity: string | undefined): Promise<void> | undefined {
    if (identity === undefined || identity === this.own.value) return undefined;
    this.checkRequest(peer, identity);
    const storeId = this.#kin.get(peer);
    if (storeId !== undefined && this.#replica.core().hasPeer(peer, storeId)) return undefined;
    return this.#inquire(peer).then((answer) => {
      if (typeof answer === "string" || !areKin(answer, this.#affiliation())) throw new RaftOtherGroupError(peer);
    });
  }
}

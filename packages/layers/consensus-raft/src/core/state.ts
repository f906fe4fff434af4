import {
  type Configuration,
  InvariantError,
  type LogBase,
  type LogEntry,
  type NodeId,
  type ReplicaId,
} from "@revoada/fabric";
import { ConfigurationHistory, isVoter } from "./configuration.ts";
import { Lease } from "./lease.ts";
import { CoreLog, entryBytes } from "./log.ts";
import type { Progress } from "./progress.ts";
import {
  asIndex,
  asTerm,
  type CoreLimits,
  type CoreOptions,
  type CoreRole,
  defaultCoreLimits,
  type Effect,
  type Message,
  type MessageBody,
  type Presence,
  type Quiescence,
  type QuiesceRound,
  type RejectReason,
} from "./types.ts";

/** A change of configuration that a caller waits for. */
export interface PendingChange {
  readonly id: number;
  /** Index of the entry with the final configuration, or 0 until it is appended. */
  finalIndex: number;
}

export interface PendingTransfer {
  readonly id: number;
  readonly to: NodeId;
  readonly deadlineMs: number;
  /** TimeoutNow was sent to the target. */
  told: boolean;
}

interface PendingReads {
  /** Wait for the next round. */
  queued: number[];
  /** Reads that wait for `round`, at the commit index of its start. */
  inRound: number[];
  index: number;
  round: number;
  /** The peers that confirmed the last round. */
  quorum: Progress[];
  /** From this time on, a round goes to all followers. */
  broadcastDueMs: number;
}

export function noPendingReads(): PendingReads {
  return { queued: [], inRound: [], index: 0, round: 0, quorum: [], broadcastDueMs: -Infinity };
}

/** The state of a Raft core and its pending effects. The rules are in the other modules of this folder. */
export class CoreState {
  readonly self: ReplicaId;
  readonly electionTimeoutMs: number;
  readonly stallToleranceMs: number;
  readonly campaignDelayMs: number;
  readonly heartbeatMs: number;
  /** The heartbeat interval of an idle group. Ten fit into the stall tolerance, and one arrives within the election timeout. */
  readonly idleHeartbeatMs: number;
  readonly limits: CoreLimits;
  readonly snapshotIntervalEntries: number;
  readonly random: () => number;
  readonly log: CoreLog;
  readonly configurations: ConfigurationHistory;
  /** Set if lease reads are enabled. */
  readonly lease: Lease | undefined;

  nowMs = 0;
  term: number;
  vote: NodeId | undefined;
  commitIndex: number;
  appliedIndex: number;
  role: CoreRole = "follower";
  /** Why the last leader was lost. */
  leaderLossReason = "";
  leader: NodeId | undefined;
  storage: "ok" | "corrupt" | "failed";
  /** Another process takes part under this identity. */
  retired = false;
  /** A leader lacks an entry that is committed here. */
  forked = false;

  electionDeadlineMs = 0;
  /** The last deadline that included the campaign delay. */
  delayedDeadlineMs: number | undefined;
  /** When a leader of any term was last heard. No vote is granted for an election timeout after it. */
  leaderHeardMs: number = -Infinity;
  /** The leader's connection has stayed open since then. */
  leaderLinked = false;
  /** The longest time between two of its messages lately. */
  leaderGapMs = 0;
  /** Votes received in the current election. */
  votes: Map<NodeId, { readonly storeId: string; readonly granted: boolean }> = new Map();
  /** The write that holds the own vote: it counts only once that is durable. */
  ownVoteSeq = 0;
  /** The votes of this term's election, kept during the next pre-vote: a voter with a slow disk may still answer. */
  lateVotes: CoreState["votes"] | undefined;
  /** Terms that have begun since a leader was last known. */
  leaderlessTerms = 0;

  progress: Map<NodeId, Progress> = new Map();
  heartbeatDueMs = 0;
  /** The first index of this leader's term. Reads and changes wait until it commits. */
  termStartIndex = 0;
  uncommittedBytes = 0;
  round = 0;
  reads: PendingReads = noPendingReads();
  change: PendingChange | undefined;
  transfer: PendingTransfer | undefined;
  /** Set while other voters have committed what this leader has not synced: how long its write may take. */
  outrun: { readonly durableIndex: number; readonly patienceMs: number } | undefined;
  /** The commit index advanced in this step and `afterCommit` has not run yet. */
  commitUnseen = false;

  /** Set if this replica shares a host with other groups. */
  readonly presence: Presence | undefined;
  quiescence: Quiescence | undefined;
  quiesceRound: QuiesceRound | undefined;

  applying = false;
  installing: LogBase | undefined;
  savingSnapshot = false;
  snapshotDueIndex: number;

  #seq = 0;
  #finishedSeq = 0;
  #hardStateSeq = 0;
  #hardStateDirty = false;
  #recordedCommit: number;
  #recordsCommit = false;
  #entries: LogEntry[] = [];
  #entriesBytes = 0;
  #truncateFrom: number | undefined;
  #release: Message[] = [];
  #effects: Effect[] = [];

  constructor(options: CoreOptions, self: ReplicaId) {
    const { log } = options;
    this.self = self;
    this.electionTimeoutMs = options.electionTimeoutMs;
    this.stallToleranceMs = Math.max(options.electionTimeoutMs, options.stallToleranceMs ?? 0);
    this.campaignDelayMs = options.campaignDelayMs ?? 0;
    this.heartbeatMs = options.electionTimeoutMs / 5;
    const longestMs = Math.min(this.stallToleranceMs / 10, (2 * options.electionTimeoutMs) / 3);
    this.idleHeartbeatMs = Math.max(this.heartbeatMs, longestMs);
    this.limits = { ...defaultCoreLimits, ...options.limits };
    this.snapshotIntervalEntries = options.snapshotIntervalEntries;
    this.random = options.random;
    const { leaseReads } = options;
    this.lease = leaseReads && new Lease(Math.max(0, options.electionTimeoutMs - leaseReads.marginMs));
    this.presence = options.presence;
    this.log = new CoreLog(log);
    const base = log.base.configuration;
    const known = base === undefined ? [] : [{ index: log.base.index, configuration: base }];
    this.configurations = new ConfigurationHistory([...known, ...log.configurations]);
    this.term = log.hardState.term;
    this.vote = log.hardState.vote as NodeId | undefined;
    // The stored commit index is only a hint. Clamp it between the applied and the last index.
    const committed = Math.max(log.hardState.commitIndex, options.appliedIndex, log.base.index);
    this.commitIndex = Math.min(committed, log.lastIndex);
    this.#recordedCommit = log.hardState.commitIndex;
    this.appliedIndex = options.appliedIndex;
    this.storage = log.integrity;
    this.snapshotDueIndex = log.base.index + options.snapshotIntervalEntries;
  }

  get configuration(): Configuration | undefined {
    return this.configurations.current;
  }

  /** True if this store is a voter of the active configuration. */
  get isVoter(): boolean {
    const configuration = this.configurations.current;
    return configuration !== undefined && isVoter(configuration, this.self.id, this.self.storeId);
  }

  /**
   * True if this store may campaign: it is a voter, or its removal is not known to be committed.
   *
   * In the second case it may be the only holder of that entry, so no other replica could win (dissertation §4.2.2). It
   * does not count its own vote then.
   */
  get mayStand(): boolean {
    if (this.isVoter) return true;
    const { previous, currentIndex } = this.configurations;
    if (previous === undefined || currentIndex <= this.commitIndex) return false;
    return isVoter(previous, this.self.id, this.self.storeId);
  }

  get isLeader(): boolean {
    return this.role === "leader";
  }

  /** True while the current term or vote is not durable. */
  get isTermUnsynced(): boolean {
    return this.#hardStateDirty || this.#finishedSeq < this.#hardStateSeq;
  }

  /** True if a write has taken so long that committed entries are applied without it. */
  get isWriteOverdue(): boolean {
    const oldest = this.log.oldestWriteMs;
    return oldest !== undefined && this.nowMs - oldest >= (this.limits.applyUnsyncedAfterMs ?? Infinity);
  }

  /** Writes the commit index if the log has been idle; see {@link CoreLimits.commitRecordDelayMs}. */
  recordCommit(): void {
    const { log, limits } = this;
    const delayMs = limits.commitRecordDelayMs;
    if (delayMs === undefined || this.commitIndex <= this.#recordedCommit || this.installing !== undefined) return;
    if (log.hasWrites || this.storage !== "ok") return;
    this.#recordsCommit = log.syncMs < delayMs && this.nowMs - log.syncedAtMs >= delayMs;
  }

  effect(effect: Effect): void {
    this.#effects.push(effect);
  }

  reject(id: number, reason: RejectReason, from = 0): void {
    this.#effects.push({ type: "reject", id, from, reason });
  }

  /** Sends without waiting for the disk. Only for messages that depend on no pending record. */
  send(to: ReplicaId, body: MessageBody, term: number = this.term): void {
    this.#effects.push({ type: "send", message: this.#message(to, body, term) });
  }

  /** Sends once the current term and vote are durable. */
  sendAfterTerm(to: ReplicaId, body: MessageBody, term: number = this.term): void {
    if (this.isTermUnsynced) this.#release.push(this.#message(to, body, term));
    else this.send(to, body, term);
  }

  /** Sends once everything that is in the log now is durable, and term and vote with it. */
  sendAfterLog(to: ReplicaId, body: MessageBody): void {
    const clean = this.#entries.length === 0 && this.#truncateFrom === undefined && !this.log.hasWrites;
    if (clean) this.sendAfterTerm(to, body);
    else this.#release.push(this.#message(to, body, this.term));
  }

  setTerm(term: number, vote: NodeId | undefined): void {
    if (term < this.term) throw new InvariantError(`the term cannot decrease from ${this.term} to ${term}`);
    if (term === this.term && this.vote === vote) return;
    if (term > this.term) this.leaderlessTerms += 1;
    this.term = term;
    this.vote = vote;
    this.#hardStateDirty = true;
  }

  append(entry: LogEntry): void {
    this.log.append(entry);
    this.#entries.push(entry);
    this.#entriesBytes += entryBytes(entry);
  }

  truncate(from: number): void {
    if (from <= this.commitIndex)
      throw new InvariantError(`truncation at ${from} reaches below commit ${this.commitIndex}`);
    this.log.truncate(from);
    this.#entries = this.#entries.filter((entry) => entry.index < from);
    this.#truncateFrom = Math.min(this.#truncateFrom ?? from, from);
  }

  /** The sequence number of this step's write. */
  get nextSeq(): number {
    return this.#seq + 1;
  }

  finishedWrite(seq: number): void {
    this.#finishedSeq = Math.max(this.#finishedSeq, seq);
    this.log.finishWrite(seq, this.nowMs);
  }

  /** Ends a step: combines its changes and the messages that depend on them into one write. */
  takeEffects(): Effect[] {
    const changesLog = this.#entries.length > 0 || this.#truncateFrom !== undefined;
    if (this.#hardStateDirty || this.#recordsCommit || changesLog || this.#release.length > 0)
      this.#writeOut(changesLog);
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }

  #writeOut(changesLog: boolean): void {
    this.#seq += 1;
    if (this.#hardStateDirty) this.#hardStateSeq = this.#seq;
    const withHardState = this.#hardStateDirty || this.#recordsCommit || changesLog;
    if (withHardState) this.#recordedCommit = this.commitIndex;
    this.#effects.push({
      type: "persist",
      seq: this.#seq,
      ...(withHardState ? { hardState: this.hardState() } : {}),
      ...(this.#truncateFrom === undefined ? {} : { truncateFrom: asIndex(this.#truncateFrom) }),
      entries: this.#entries,
      release: this.#release,
    });
    this.log.startWrite(this.#seq, this.nowMs, this.#entriesBytes, withHardState);
    this.#hardStateDirty = false;
    this.#recordsCommit = false;
    this.#entries = [];
    this.#entriesBytes = 0;
    this.#truncateFrom = undefined;
    this.#release = [];
  }

  /** Term, vote and commit index as they must be written now. */
  hardState(): {
    readonly term: ReturnType<typeof asTerm>;
    readonly vote?: string;
    readonly commitIndex: ReturnType<typeof asIndex>;
  } {
    const vote = this.vote === undefined ? {} : { vote: this.vote };
    return { term: asTerm(this.term), ...vote, commitIndex: asIndex(this.commitIndex) };
  }

  #message(to: ReplicaId, body: MessageBody, term: number): Message {
    return { from: this.self.id, fromStore: this.self.storeId, to: to.id, toStore: to.storeId, term, ...body };
  }
}

import {
  type Clock,
  type Committed,
  isFabricError,
  type LogEntry,
  type LogIndex,
  type Metrics,
  type NodeId,
  type ResultDetail,
  type Term,
} from "@revoada/fabric";
import { onAbort, SerialMap } from "@revoada/utils";
import type { Effect, Event } from "../core/types.ts";
import {
  RaftBackpressureError,
  RaftNoQuorumError,
  RaftOutcomeUnknownError,
  type RaftStoppedError,
  RaftTooLargeError,
  slowDiskNote,
} from "../errors.ts";
import { answerAheadMs, forwardedError, maxForwardedCommands, type ForwardedOutcome } from "../wire/forward.ts";
import type { RaftLimits } from "./options.ts";
import { type Proposal, ProposalQueue } from "./proposal-queue.ts";

/** A batch on its way to a leader. */
interface Forwarded<Result> {
  readonly leader: NodeId;
  readonly batch: readonly Proposal<Result>[];
  /** When the leader that it was sent to was replaced. */
  lostSinceMs: number | undefined;
}

/** The unfinished part of a leader's last append. */
export type InFlight = "own write" | "replication" | "nothing";

/** How long proposals wait for the previous append to commit. Over a slower network, appends are pipelined. */
const maxReplicationHoldMs = 5;

/** What proposals and reads need to reach the leader. */
export interface LeaderCallDependencies {
  readonly clock: Clock;
  readonly electionTimeoutMs: number;
  /** How long a call waits for a leader. */
  readonly leaderWaitMs: number;
  dispatch(event: Event): void;
  /** Starts the timer that checks deadlines. */
  watch(): void;
  isLeader(): boolean;
  /** The leader to forward to, where one is known. */
  leader(): NodeId | undefined;
  notLeader(): Error;
  slowSyncMs(): number | undefined;
}

/** Dependencies of {@link Proposals}. */
export interface ProposalDependencies<Result> extends LeaderCallDependencies {
  readonly limits: RaftLimits;
  readonly metrics: Metrics;
  /** What new proposals should wait for. */
  inFlight(): InFlight;
  /** Bytes that the leader has appended, and not yet committed and synced. */
  unfinishedBytes(): number;
  forward(to: NodeId, commands: readonly Uint8Array[], timeoutMs: number): Promise<readonly ForwardedOutcome[]>;
  decodeResult(bytes: Uint8Array): Result;
}

/** Failures of a request that happened before the other side could act: the command was not appended. */
const definiteTransportCodes = [
  "TRANSPORT_NO_ADDRESS",
  "TRANSPORT_UNREACHABLE",
  "TRANSPORT_WRONG_PEER",
  "TRANSPORT_NOT_ADMITTED",
  "TRANSPORT_BACKPRESSURE",
  "TRANSPORT_UNSUPPORTED",
  "TRANSPORT_SELF_DIAL",
  "RAFT_BAD_FRAME",
  "RAFT_STOPPED",
  "RAFT_UNKNOWN_GROUP",
  "RAFT_OTHER_GROUP",
];

const encodedOverheadBytes = 16;

/** Options of one proposal. */
export interface SubmitOptions {
  readonly signal?: AbortSignal | undefined;
  readonly timeoutMs?: number | undefined;
  readonly brief?: boolean | undefined;
  readonly localOnly?: Proposal<unknown>["localOnly"];
}

function overtaken(index: number): string {
  return `another leader overwrote entry ${index}`;
}

/**
 * Tracks proposals from submission to result.
 *
 * Those of one event loop turn form one append on the leader, or one forwarded request. A proposal that finds no leader
 * in time fails definitely. Once it may be in a log, its caller gets the result or `RAFT_OUTCOME_UNKNOWN`.
 */
export class Proposals<Result> {
  readonly #dependencies: ProposalDependencies<Result>;
  readonly #waiting: ProposalQueue<Result> = new ProposalQueue<Result>();
  /** In the log of this replica, by index. */
  readonly #appended = new SerialMap<Proposal<Result>>();
  /** Passed to the core and not yet appended or rejected. */
  readonly #offered = new SerialMap<readonly Proposal<Result>[]>();
  #nextOffer = 1;
  /** Sent to a leader, until it answers. */
  readonly #forwards = new Set<Forwarded<Result>>();
  /** Number of proposals with a waiting caller. */
  #pending = 0;
  #pendingBrief = 0;
  #flushScheduled = false;
  #isHolding = false;
  /** The last append left proposals in the queue. */
  #isWindowFull = false;
  /** Cancels the timer that ends a wait for replication. */
  #cancelHold: (() => void) | undefined;
  /** False if no queued proposal has to be refused when this replica does not lead. */
  #mayHoldLocalOnly = false;
  #retryAtMs = 0;
  /** When this replica lost leadership with proposals still uncommitted. */
  #lostSinceMs: number | undefined;
  #stopped: RaftStoppedError | undefined;

  constructor(dependencies: ProposalDependencies<Result>) {
    this.#dependencies = dependencies;
  }

  /** Proposals whose callers wait. */
  get pending(): number {
    return this.#pending;
  }

  /** Pending proposals that no leader has accepted yet. */
  get waiting(): number {
    return this.#waiting.size;
  }

  /** What the callers need of the results of the entries that this replica appended. */
  get resultDetail(): ResultDetail {
    if (this.#appended.size === 0) return "none";
    return this.#pendingBrief === this.#pending ? "brief" : "full";
  }

  get needsSweep(): boolean {
    return this.#waiting.size > 0 || this.#appended.size > 0 || this.#forwards.size > 0;
  }

  /** Takes a command. Exactly one of the two callbacks is called, later or at once. */
  submit(
    payload: Uint8Array,
    options: SubmitOptions,
    resolve: (committed: Committed<Result>) => void,
    reject: (error: unknown) => void,
  ): void {
    const refusal = this.#refusal(payload, options.signal);
    if (refusal !== undefined) {
      reject(refusal.reason);
      return this.#countRefusal(refusal.reason);
    }
    const { limits, clock } = this.#dependencies;
    const nowMs = clock.monotonicMs();
    const proposal: Proposal<Result> = {
      payload,
      resolve,
      reject,
      deadlineMs: nowMs + (options.timeoutMs ?? limits.proposalTimeoutMs),
      brief: options.brief === true,
      localOnly: options.localOnly,
      sinceMs: nowMs,
      sentMs: nowMs,
      waits: false,
      settled: false,
      term: 0,
      release: undefined,
    };
    this.#pending += 1;
    if (proposal.brief) this.#pendingBrief += 1;
    if (proposal.localOnly !== undefined) this.#mayHoldLocalOnly = true;
    if (options.signal !== undefined) this.#listen(proposal, options.signal);
    this.#waiting.push(proposal);
    this.#scheduleFlush();
  }

  /** Returns why a command is rejected without being queued. */
  #refusal(payload: Uint8Array, signal: AbortSignal | undefined): { readonly reason: unknown } | undefined {
    const { limits } = this.#dependencies;
    if (this.#stopped !== undefined) return { reason: this.#stopped };
    if (payload.length > limits.maxCommandBytes)
      return { reason: new RaftTooLargeError(payload.length, limits.maxCommandBytes) };
    if (signal?.aborted === true) return { reason: signal.reason };
    const full =
      this.#waiting.size >= limits.maxWaitingProposals ||
      this.#pending >= limits.maxPendingProposals ||
      this.#waiting.bytes + payload.length > limits.maxWaitingBytes;
    return full ? { reason: new RaftBackpressureError(`${this.#pending} proposals`) } : undefined;
  }

  #listen(proposal: Proposal<Result>, signal: AbortSignal): void {
    proposal.release = onAbort(signal, () => {
      const { reason } = signal;
      this.#fail(proposal, proposal.waits ? reason : new RaftOutcomeUnknownError("its caller stopped waiting", reason));
    });
  }

  #scheduleFlush(): void {
    this.#dependencies.watch();
    if (this.#flushScheduled) return;
    this.#flushScheduled = true;
    this.#dependencies.clock.nextTurn(() => {
      this.#flushScheduled = false;
      this.#flushOrHold();
    });
  }

  #flushOrHold(): void {
    const inFlight = this.#dependencies.inFlight();
    if (inFlight === "nothing" || this.#waiting.size === 0) return this.flush();
    this.#isHolding = true;
    if (inFlight === "replication")
      this.#cancelHold ??= this.#dependencies.clock.schedule(maxReplicationHoldMs, () => this.flush());
  }

  /** A write of the log has completed. */
  onDurable(): void {
    if (this.#isHolding) this.#flushOrHold();
  }

  /** The leader's commit index has advanced. Held proposals go in the next turn, with those that the results lead to. */
  onCommitted(): void {
    if (this.#isHolding) this.#scheduleFlush();
  }

  /** Appends or forwards the queued proposals if a leader is known. */
  flush(): void {
    this.#isHolding = false;
    this.#cancelHold?.();
    this.#cancelHold = undefined;
    if (this.#waiting.size === 0 || this.#stopped !== undefined) return;
    if (this.#dependencies.isLeader()) return this.#offer();
    const leader = this.#dependencies.leader();
    this.#refuseLocalOnly(leader);
    if (leader === undefined || this.#dependencies.clock.monotonicMs() < this.#retryAtMs) return;
    while (this.#waiting.size > 0 && !this.#forwardsAreFull) this.#forwardSome(leader);
  }

  get #forwardsAreFull(): boolean {
    return this.#forwards.size >= this.#dependencies.limits.maxForwardsInFlight;
  }

  #refuseLocalOnly(leader: NodeId | undefined): void {
    if (!this.#mayHoldLocalOnly) return;
    this.#mayHoldLocalOnly = false;
    for (const proposal of this.#waiting.list()) {
      if (proposal.localOnly === undefined) continue;
      if (proposal.localOnly === "at once" || leader !== undefined)
        this.#fail(proposal, this.#dependencies.notLeader());
      else this.#mayHoldLocalOnly = true;
    }
  }

  #offer(): void {
    const roomBytes = (this.#dependencies.limits.appendWindowBytes ?? Infinity) - this.#dependencies.unfinishedBytes();
    const batch = roomBytes > 0 ? this.#waiting.take(Infinity, roomBytes, 0) : [];
    this.#isWindowFull = this.#isHolding = this.#waiting.size > 0;
    if (batch.length === 0) return;
    const id = this.#nextOffer;
    this.#nextOffer += 1;
    const nowMs = this.#dependencies.clock.monotonicMs();
    for (const proposal of batch) proposal.sentMs = nowMs;
    this.#offered.set(id, batch);
    this.#dependencies.dispatch({ type: "propose", id, payloads: batch.map((proposal) => proposal.payload) });
  }

  /** The core appended the first `count` proposals of an offer. */
  onProposed(effect: Extract<Effect, { readonly type: "proposed" }>): void {
    const batch = this.#offered.get(effect.id);
    if (batch === undefined) return;
    this.#lostSinceMs = undefined;
    for (let at = 0; at < effect.count; at += 1) {
      const proposal = batch[at] as Proposal<Result>;
      const index = effect.firstIndex + at;
      proposal.term = effect.term;
      const overwritten = this.#appended.get(index);
      if (overwritten !== undefined) this.#fail(overwritten, new RaftOutcomeUnknownError(overtaken(index)));
      this.#appended.set(index, proposal);
    }
    if (effect.count === batch.length) this.#offered.delete(effect.id);
  }

  /** The rest of an offer was refused. */
  onRejected(effect: Extract<Effect, { readonly type: "reject" }>): boolean {
    const batch = this.#offered.get(effect.id);
    if (batch === undefined) return false;
    this.#offered.delete(effect.id);
    const rest = batch.slice(effect.from);
    const { maxCommandBytes } = this.#dependencies.limits;
    for (const proposal of rest) {
      if (effect.reason === "backpressure")
        this.#fail(proposal, new RaftBackpressureError("bytes that have not committed"));
      else if (effect.reason === "too-large" && proposal.payload.length > maxCommandBytes)
        this.#fail(proposal, new RaftTooLargeError(proposal.payload.length, maxCommandBytes));
    }
    this.#requeue(rest);
    return true;
  }

  /** Refused by a replica that does not lead: it goes back to the queue. */
  #requeue(proposals: readonly Proposal<Result>[]): void {
    const nowMs = this.#dependencies.clock.monotonicMs();
    // Time spent at a leader does not count towards the wait for one.
    for (const proposal of proposals) proposal.sinceMs += nowMs - proposal.sentMs;
    this.#waiting.pushFront(proposals);
    this.#retryAtMs = nowMs + this.#dependencies.electionTimeoutMs / 5;
    this.#mayHoldLocalOnly = true;
    if (!this.#dependencies.isLeader()) this.#refuseLocalOnly(this.#dependencies.leader());
  }

  #forwardSome(leader: NodeId): void {
    const { limits, clock } = this.#dependencies;
    const batch = this.#waiting.take(maxForwardedCommands, limits.maxForwardBytes, encodedOverheadBytes);
    const nowMs = clock.monotonicMs();
    let lastMs = nowMs + 1;
    for (const proposal of batch) {
      proposal.sentMs = nowMs;
      lastMs = Math.max(lastMs, proposal.deadlineMs);
    }
    const forwarded: Forwarded<Result> = { leader, batch, lostSinceMs: undefined };
    this.#forwards.add(forwarded);
    const commands = batch.map((proposal) => proposal.payload);
    const outcomes = this.#dependencies.forward(leader, commands, lastMs - nowMs);
    outcomes.then(
      (answers) => this.#onForwarded(forwarded, answers),
      (error: unknown) => this.#onForwardFailed(forwarded, error),
    );
  }

  #onForwarded(forwarded: Forwarded<Result>, outcomes: readonly ForwardedOutcome[]): void {
    const { batch } = forwarded;
    // Given up meanwhile: its callers were told that the outcome is unknown, and nothing is sent a second time.
    if (!this.#forwards.delete(forwarded)) return;
    const again: Proposal<Result>[] = [];
    outcomes.forEach((outcome, at) => {
      const proposal = batch[at] as Proposal<Result>;
      if (outcome.ok) this.#succeed(proposal, outcome.index, outcome.term, outcome.result);
      else if (outcome.code === "RAFT_NOT_LEADER" || outcome.code === "RAFT_STOPPED") again.push(proposal);
      else this.#fail(proposal, forwardedError(outcome, proposal.payload.length));
    });
    if (again.length > 0) this.#requeue(again);
    // Applies them before the callers go on, and spares the leader an empty append to every follower.
    const last = outcomes.findLast((outcome) => outcome.ok);
    if (last !== undefined)
      this.#dependencies.dispatch({ type: "forward-committed", index: last.index, term: last.term });
    this.flush();
  }

  #succeed(proposal: Proposal<Result>, index: number, term: number, bytes: Uint8Array): void {
    if (proposal.settled) return;
    let result: Result;
    try {
      result = this.#dependencies.decodeResult(bytes);
    } catch (error) {
      return this.#fail(proposal, new RaftOutcomeUnknownError("its result could not be decoded", error));
    }
    this.#settle(proposal);
    proposal.resolve({ index: index as LogIndex, term: term as Term, result });
  }

  #onForwardFailed(forwarded: Forwarded<Result>, error: unknown): void {
    const { batch } = forwarded;
    if (!this.#forwards.delete(forwarded)) return;
    if (isFabricError(error, ...definiteTransportCodes)) return this.#requeue(batch);
    for (const proposal of batch)
      this.#fail(proposal, new RaftOutcomeUnknownError("the leader's answer was lost", error));
    this.flush();
  }

  /** The machine has applied these entries. */
  onApplied(entries: readonly LogEntry[], results: readonly (Result | undefined)[]): void {
    if (this.#appended.size === 0) return;
    for (let at = 0; at < entries.length; at += 1) {
      const { index, term } = entries[at] as LogEntry;
      const proposal = this.#appended.get(index);
      if (proposal === undefined) continue;
      this.#appended.delete(index);
      if (proposal.settled) continue;
      if (proposal.term === term) {
        this.#settle(proposal);
        proposal.resolve({ index, term, result: results[at] as Result });
      } else {
        this.#fail(proposal, new RaftOutcomeUnknownError(overtaken(index)));
      }
    }
  }

  /** The results of proposals covered by an installed snapshot are unknown. */
  onInstalled(index: number): void {
    this.#appended.forEach((proposal, at) => {
      if (at > index) return;
      this.#appended.delete(at);
      this.#fail(proposal, new RaftOutcomeUnknownError("a snapshot replaced its log entry"));
    });
  }

  /** Role, leader or term changed. */
  onRoleChanged(): void {
    const leads = this.#dependencies.isLeader();
    if (leads) this.#lostSinceMs = undefined;
    else if (this.#appended.size > 0) this.#lostSinceMs ??= this.#dependencies.clock.monotonicMs();
    const leader = leads ? undefined : this.#dependencies.leader();
    for (const forwarded of this.#forwards) {
      if (leads || (leader !== undefined && leader !== forwarded.leader)) {
        forwarded.lostSinceMs ??= this.#dependencies.clock.monotonicMs();
      }
    }
    this.#retryAtMs = 0;
    if (this.#waiting.size > 0) this.#scheduleFlush();
  }

  /** Fails all appended proposals with an unknown outcome. */
  abandon(why: string, cause?: unknown): void {
    this.#appended.forEach((proposal, index) => {
      this.#appended.delete(index);
      this.#fail(proposal, new RaftOutcomeUnknownError(why, cause));
    });
    this.#offered.forEach((batch, id) => {
      this.#offered.delete(id);
      for (const proposal of batch) this.#fail(proposal, new RaftOutcomeUnknownError(why, cause));
    });
  }

  /** Rejects proposals whose deadline has passed. */
  sweep(): void {
    const nowMs = this.#dependencies.clock.monotonicMs();
    if (this.#waiting.size > 0) this.#sweepWaiting(nowMs);
    const lost =
      this.#lostSinceMs !== undefined && nowMs >= this.#lostSinceMs + 2 * this.#dependencies.electionTimeoutMs;
    this.#appended.forEach((proposal, index) => {
      if (!lost && nowMs < proposal.deadlineMs) return;
      this.#appended.delete(index);
      const why = lost ? "leadership was lost after it was appended" : "it did not commit in time";
      this.#fail(proposal, new RaftOutcomeUnknownError(why + slowDiskNote(this.#dependencies.slowSyncMs())));
    });
    this.#sweepForwards(nowMs);
    this.flush();
  }

  /** Without a leader a proposal waits for `leaderWaitMs`; where the leader is known and busy, until its deadline. */
  #sweepWaiting(nowMs: number): void {
    const dependencies = this.#dependencies;
    const leads = dependencies.isLeader();
    const crowded = leads ? this.#isWindowFull : this.#forwardsAreFull && dependencies.leader() !== undefined;
    const patienceMs = crowded ? Infinity : dependencies.leaderWaitMs;
    for (const proposal of this.#waiting.list()) {
      if (nowMs < Math.min(proposal.deadlineMs, proposal.sinceMs + patienceMs)) continue;
      const error = crowded
        ? new RaftBackpressureError(
            leads ? "bytes that have not committed" : `${this.#forwards.size} forwarded requests`,
          )
        : new RaftNoQuorumError("proposal", nowMs - proposal.sinceMs, undefined, dependencies.slowSyncMs());
      this.#fail(proposal, error);
    }
  }

  /** Rejects forwarded proposals whose deadline has passed, or whose leader was replaced two election timeouts ago. */
  #sweepForwards(nowMs: number): void {
    for (const forwarded of this.#forwards) {
      const { lostSinceMs, batch } = forwarded;
      const lost = lostSinceMs !== undefined && nowMs >= lostSinceMs + 2 * this.#dependencies.electionTimeoutMs;
      if (lost) this.#forwards.delete(forwarded);
      const why = lost ? "the leader changed after it was forwarded" : "the leader did not answer in time";
      for (const proposal of batch) {
        if (lost || nowMs >= proposal.deadlineMs + answerAheadMs)
          this.#fail(proposal, new RaftOutcomeUnknownError(why));
      }
    }
  }

  /** Rejects all proposals: queued ones with `error`, appended and forwarded ones as of unknown outcome. */
  stop(error: RaftStoppedError): void {
    if (this.#stopped !== undefined) return;
    this.#stopped = error;
    this.#cancelHold?.();
    for (const proposal of this.#waiting.list()) this.#fail(proposal, error);
    this.abandon("the replica stopped", error);
    for (const { batch } of this.#forwards)
      for (const proposal of batch)
        this.#fail(proposal, new RaftOutcomeUnknownError("the replica stopped before the leader answered", error));
    this.#forwards.clear();
  }

  #settle(proposal: Proposal<Result>): void {
    proposal.settled = true;
    this.#pending -= 1;
    if (proposal.brief) this.#pendingBrief -= 1;
    if (proposal.waits) this.#waiting.leave(proposal);
    proposal.release?.();
  }

  #fail(proposal: Proposal<Result>, error: unknown): void {
    if (proposal.settled) return;
    this.#settle(proposal);
    proposal.reject(error);
    this.#countRefusal(error);
  }

  #countRefusal(error: unknown): void {
    const code = isFabricError(error) ? error.code : "ABORTED";
    this.#dependencies.metrics.count("revoada_raft_proposals_refused_total", 1, { code });
  }
}

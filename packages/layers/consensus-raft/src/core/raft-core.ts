import {
  type Configuration,
  type ConsensusRole,
  InvariantError,
  type LogBase,
  type NodeId,
  type ReplicaId,
  type ReplicaProgress,
  type StoreId,
} from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { isLearner, membersOf } from "./configuration.ts";
import { handleVoteRequest, handleVoteResponse, mayCampaign, ownVoteDurable, preCampaign } from "./election.ts";
import {
  forks,
  handleAppend,
  handleForwardCommitted,
  handleHeartbeat,
  handleSnapshotInstalled,
  handleSnapshotReceived,
  handleTimeoutNow,
  repairState,
  type Following,
} from "./following.ts";
import {
  announceCommit,
  clockJumped,
  handleAppendResponse,
  handleHeartbeatResponse,
  handlePropose,
  handleTransfer,
  quorumHeardMs,
  resumeLeader,
  tickLeader,
  transferAllowanceMs,
} from "./leading.ts";
import { afterCommit, handleChange } from "./membership.ts";
import { handleRead, holdsLease } from "./reads.ts";
import { handleApplied, handleLogRead, handlePersisted, maybeApply } from "./replication.ts";
import { endQuiescence, refreshPresence, quiesceFollower, isQuiescent, wake, wasHeard } from "./quiescence.ts";
import {
  becomeFollower,
  forgetLeader,
  delaysCampaign,
  giveUpLeader,
  hasLiveLeader,
  heardLeader,
  leaderResigned,
  linkLost,
  restartElectionTimer,
  waitsForLeader,
} from "./roles.ts";
import { CoreState } from "./state.ts";
import { asIndex, type CoreLimits, type CoreOptions, type Effect, type Event, type Message } from "./types.ts";

/** A sync that takes this long is reported, for `slowDiskMemoryMs` after it. */
const slowDiskMs = 250;
const slowDiskMemoryMs = 30_000;

const lossReasons = {
  "storage-failed": "its log failed",
  "log-outdated": "its data directory is an old copy",
  retire: "another process runs with its key",
} as const;

/**
 * The Raft algorithm without I/O, clock or randomness: `step(event, nowMs)` returns effects.
 *
 * The driver runs the effects in order and reports completions as events (`persisted`, `applied`, `log-read`,
 * `snapshot-…`). A message that depends on a record is in the `release` list of that record's `persist`, and is sent
 * only once it is durable.
 */
export class RaftCore {
  readonly #state: CoreState;
  readonly #following: Following = { matchedIndex: 0, repairedTerm: 0 };

  constructor(options: CoreOptions & { readonly nowMs: number }) {
    this.#state = new CoreState(options, { id: options.id, storeId: options.storeId });
    this.#state.nowMs = options.nowMs;
    restartElectionTimer(this.#state);
    const voters = this.#state.configuration?.voters;
    const alone = voters?.length === 1 && this.#state.configuration?.outgoing === undefined && this.#state.isVoter;
    // A single voter campaigns immediately.
    if (alone) this.#state.electionDeadlineMs = options.nowMs;
    // A lease from before the restart may still rely on this voter.
    else if ((options.leaseReads !== undefined || options.honorsLeases === true) && this.#state.term > 0)
      this.#state.leaderHeardMs = options.nowMs;
  }

  get term(): number {
    return this.#state.term;
  }
  get vote(): NodeId | undefined {
    return this.#state.vote;
  }
  get leader(): NodeId | undefined {
    return this.#state.leader;
  }
  get isLeader(): boolean {
    return this.#state.isLeader;
  }
  get commitIndex(): number {
    return this.#state.commitIndex;
  }
  get appliedIndex(): number {
    return this.#state.appliedIndex;
  }
  get lastIndex(): number {
    return this.#state.log.lastIndex;
  }
  get lastTerm(): number {
    return this.#state.log.lastTerm;
  }
  get firstIndex(): number {
    return this.#state.log.baseIndex + 1;
  }
  get durableIndex(): number {
    return this.#state.log.durableIndex;
  }
  get configuration(): Configuration | undefined {
    return this.#state.configuration;
  }
  get configurationIndex(): number {
    return this.#state.configurations.currentIndex;
  }
  get storage(): "ok" | "corrupt" | "failed" {
    return this.#state.storage;
  }
  get limits(): CoreLimits {
    return this.#state.limits;
  }
  /** The uncommitted or the unsynced bytes of a leader, whichever are more. */
  get unfinishedBytes(): number {
    const { log, commitIndex, uncommittedBytes } = this.#state;
    // Entries that leave the cache before they commit are never subtracted from `uncommittedBytes`.
    return Math.max(log.lastIndex > commitIndex ? uncommittedBytes : 0, log.writingBytes);
  }
  get uncommittedBytes(): number {
    return this.#state.uncommittedBytes;
  }
  /** Why the last leader was lost. */
  get leaderLossReason(): string {
    return this.#state.leaderLossReason;
  }
  /** True if another process takes part under this identity. */
  get isRetired(): boolean {
    return this.#state.retired;
  }
  /** True if a leader lacks an entry that is committed here. */
  get isForked(): boolean {
    return this.#state.forked;
  }

  /** What a transfer of leadership needs on top, on disks like this one. */
  get transferAllowanceMs(): number {
    return transferAllowanceMs(this.#state);
  }

  /** How long the current or the last sync of the log has taken, if that is slow. */
  slowSyncMs(nowMs: number): number | undefined {
    const { oldestWriteMs = nowMs, syncMs, syncedAtMs } = this.#state.log;
    const lastMs = nowMs - syncedAtMs < slowDiskMemoryMs ? syncMs : 0;
    const longestMs = Math.max(lastMs, nowMs - Math.max(oldestWriteMs, syncedAtMs));
    return longestMs < slowDiskMs ? undefined : Math.round(longestMs);
  }

  /** True while the leader holds a read lease. */
  holdsLease(nowMs: number): boolean {
    this.#state.nowMs = Math.max(this.#state.nowMs, nowMs);
    return holdsLease(this.#state);
  }

  get role(): Exclude<ConsensusRole, "stopped"> {
    const { configuration, self } = this.#state;
    if (this.#state.role !== "follower") return this.#state.role;
    if (configuration === undefined) return "outsider";
    if (this.#state.isVoter) return "follower";
    return isLearner(configuration, self.id, self.storeId) ? "learner" : "outsider";
  }

  /** When a `tick` is due next. */
  get wakeMs(): number {
    const core = this.#state;
    if (core.storage === "failed" || core.retired || isQuiescent(core)) return Infinity;
    if (core.isLeader) return core.heartbeatDueMs;
    // An empty replica has no leader to give up and no election to start, until a leader's message restarts its timer.
    const isEmpty = core.configuration === undefined && core.leader === undefined && core.installing === undefined;
    return isEmpty ? Infinity : core.electionDeadlineMs;
  }

  /** The term of an entry, if it is known. */
  termAt(index: number): number | undefined {
    return this.#state.log.term(index);
  }

  /** The configuration that was active at `index`. */
  configurationAt(index: number): Configuration | undefined {
    return this.#state.configurations.at(index);
  }

  /** The current term, vote and commit index, durable or not. */
  hardState(): ReturnType<CoreState["hardState"]> {
    return this.#state.hardState();
  }

  /** The last time at which a quorum was known to be reachable. */
  quorumSeenMs(nowMs: number): number {
    this.#refresh(nowMs);
    if (!this.#state.isLeader) return this.#state.leader === undefined ? -Infinity : this.#state.leaderHeardMs;
    return quorumHeardMs(this.#state);
  }

  #refresh(nowMs: number): void {
    this.#state.nowMs = Math.max(this.#state.nowMs, nowMs);
    if (this.#state.quiescence !== undefined) refreshPresence(this.#state);
  }

  /** True if this leader replicates to that store of that node. */
  hasPeer(id: NodeId, storeId: StoreId): boolean {
    return this.#state.isLeader && this.#state.progress.get(id)?.storeId === storeId;
  }

  /** The size of the entries that this leader has sent to a peer, and that it has not acknowledged. */
  inFlightBytesTo(peer: NodeId): number {
    return this.#state.progress.get(peer)?.inFlightBytes ?? 0;
  }

  progress(nowMs: number): ReadonlyMap<NodeId, ReplicaProgress> {
    this.#refresh(nowMs);
    const seen = new Map<NodeId, ReplicaProgress>();
    for (const peer of this.#state.progress.values()) {
      const silentMs = Math.max(0, nowMs - peer.lastHeardMs);
      seen.set(peer.id, { matchIndex: asIndex(peer.matchIndex), state: peer.state, silentMs });
    }
    return seen;
  }

  /** Bytes sent to followers and not yet acknowledged. */
  get inFlightBytes(): number {
    let bytes = 0;
    for (const peer of this.#state.progress.values()) bytes += peer.inFlightBytes;
    return bytes;
  }

  /** Handles one event. A `nowMs` in the past is treated as the latest one seen. */
  step(event: Event, nowMs: number): Effect[] {
    const core = this.#state;
    core.nowMs = Math.max(core.nowMs, nowMs);
    if (core.quiescence !== undefined) refreshPresence(core);
    // After a storage failure the log's content is unknown until a new core reopens it.
    if (core.storage !== "failed" && !core.retired && !core.forked) this.#dispatch(core, event);
    else if ("id" in event) core.reject(event.id, "not-leader");
    // With a single voter, handling a commit can commit more.
    while (core.commitUnseen) afterCommit(core);
    endQuiescence(core);
    return core.takeEffects();
  }

  #dispatch(core: CoreState, event: Event): void {
    switch (event.type) {
      case "start":
        return maybeApply(core);
      case "tick":
        return this.#tick(core);
      case "stalled":
        core.log.discountPause(event.pausedMs ?? 0, core.nowMs);
        return this.#resume(core);
      case "quiesce":
        return quiesceFollower(core, event.leader, event.term);
      case "wake":
        return wake(core);
      case "message":
        return this.#receive(core, event.message);
      case "leader-terms":
        if (event.from === core.leader) event.starts.some(({ index, term }) => forks(core, event.from, index, term));
        return;
      case "clock-jumped":
        return clockJumped(core);
      case "link-lost":
        return linkLost(core, event.peer);
      case "forget-leader":
        return forgetLeader(core);
      case "campaign":
        // A recently heard leader's lease may rely on this voter.
        return hasLiveLeader(core) ? undefined : preCampaign(core);
      case "propose":
        return handlePropose(core, event.id, event.payloads);
      case "announce":
        return core.isLeader ? announceCommit(core) : undefined;
      case "forward-committed":
        return handleForwardCommitted(core, this.#following, event);
      case "read":
        return handleRead(core, event.id);
      case "change":
        return handleChange(core, event.id, event);
      case "transfer":
        return handleTransfer(core, event.id, event.to);
      case "persisted":
        return this.#persisted(core, event.seq);
      case "applied":
        return handleApplied(core, event.index);
      default:
        return this.#dispatchTransfers(core, event);
    }
  }

  #dispatchTransfers(
    core: CoreState,
    event: Extract<
      Event,
      {
        readonly type: `snapshot-${string}` | "log-read" | "storage-failed" | "log-outdated" | "log-trimmed" | "retire";
      }
    >,
  ): void {
    switch (event.type) {
      case "log-read": {
        const peer = core.progress.get(event.to);
        if (!core.isLeader || event.term !== core.term || peer === undefined || !peer.reading) return;
        return handleLogRead(core, peer, event.from, event.entries);
      }
      case "snapshot-progress": {
        const peer = core.progress.get(event.to);
        if (peer?.state === "snapshot") peer.snapshotDeadlineMs = core.nowMs + core.limits.snapshotStallMs;
        return;
      }
      case "snapshot-sent":
        return this.#snapshotSent(core, event.to, event.index, event.success);
      case "snapshot-received":
        return this.#snapshotReceived(core, { id: event.from, storeId: event.fromStore }, event.term, event.base);
      case "snapshot-installed":
        // Belongs to an earlier core whose log failed.
        if (core.installing?.index !== event.base.index || core.installing.term !== event.base.term) return;
        handleSnapshotInstalled(core, this.#following, event.base, event.success);
        return this.#acknowledgeInstalled(core, event.success);
      case "snapshot-saved":
      case "log-trimmed":
        if (event.type === "snapshot-saved") core.savingSnapshot = false;
        if (event.base === undefined) return;
        core.log.compact(event.base.index, event.base.term);
        return core.configurations.compact(event.base.index);
      case "storage-failed":
      case "log-outdated":
      case "retire":
        becomeFollower(core, core.term, undefined, lossReasons[event.type]);
        if (event.type === "retire") core.retired = true;
        else core.storage = event.type === "storage-failed" ? "failed" : "corrupt";
        return core.effect({ type: "role-changed" });
    }
  }

  #persisted(core: CoreState, seq: number): void {
    const wasUnsynced = core.isTermUnsynced;
    core.finishedWrite(seq);
    // A vote, or the request for votes, leaves only now.
    if (wasUnsynced && !core.isTermUnsynced && core.leader === undefined) restartElectionTimer(core);
    ownVoteDurable(core, seq);
    handlePersisted(core);
  }

  #resume(core: CoreState): void {
    if (!core.isLeader) return restartElectionTimer(core);
    wake(core);
    resumeLeader(core);
  }

  #tick(core: CoreState): void {
    if (isQuiescent(core)) return;
    if (core.isLeader) return tickLeader(core);
    if (core.nowMs < core.electionDeadlineMs || wasHeard(core) || waitsForLeader(core) || delaysCampaign(core)) return;
    if (mayCampaign(core) && !core.isTermUnsynced) return preCampaign(core);
    restartElectionTimer(core);
    if (core.leader === undefined) return;
    giveUpLeader(core);
    core.effect({ type: "role-changed" });
  }

  #receive(core: CoreState, message: Message): void {
    // Addressed to another store: the disk was wiped or the address was reused.
    if (message.to !== core.self.id || message.toStore !== core.self.storeId || message.from === core.self.id) return;
    // A peer has lost contact, so resume heartbeats.
    if (message.type === "vote-request" && core.isLeader) wake(core);
    // The disk is stalled. Drop the message, as the network might.
    if (!core.isLeader && core.log.unfinishedWrites >= core.limits.maxBacklogWrites) return;
    if (message.term > core.term && !this.#handleLaterTerm(core, message)) return;
    if (message.term < core.term) return this.#handleEarlierTerm(core, message);
    switch (message.type) {
      case "vote-request":
        return handleVoteRequest(core, message);
      case "vote-response":
        return handleVoteResponse(core, message);
      case "append":
        this.#followLeader(core, message);
        return handleAppend(core, this.#following, message);
      case "heartbeat":
        this.#followLeader(core, message);
        return handleHeartbeat(core, this.#following, message);
      case "append-response":
        return handleAppendResponse(core, message);
      case "heartbeat-response":
        return handleHeartbeatResponse(core, message);
      case "timeout-now":
        return message.from === core.leader ? handleTimeoutNow(core) : undefined;
    }
  }

  /** False if the message is to be ignored or has been dealt with. */
  #handleLaterTerm(core: CoreState, message: Message): boolean {
    if (message.type === "vote-request") {
      // The leader itself campaigns with entries of its term, so it has stepped down. Its last heartbeats may have been held up by an outage.
      if (message.pre && message.from === core.leader && message.lastTerm === core.term) leaderResigned(core);
      // Leader stickiness (dissertation §4.2.3): ignore candidates while the leader is alive.
      if (!message.transfer && hasLiveLeader(core)) return false;
      if (message.pre) {
        handleVoteRequest(core, message);
        return false;
      }
    }
    if (message.type === "vote-response" && message.pre && message.granted) {
      handleVoteResponse(core, message);
      return false;
    }
    const isElection = message.type === "vote-request";
    const why = isElection ? `${shortId(message.from)} started an election` : "a later term was seen";
    becomeFollower(core, message.term, undefined, core.transfer?.told === true ? "leadership was transferred" : why);
    return true;
  }

  /** Answers requests of an earlier term, so that the sender catches up (etcd#8243). Stale responses are ignored. */
  #handleEarlierTerm(core: CoreState, message: Message): void {
    const to: ReplicaId = { id: message.from, storeId: message.fromStore };
    if (message.type === "append" || message.type === "heartbeat") {
      const { lastIndex, lastTerm } = core.log;
      const body = {
        type: "append-response",
        success: false,
        index: lastIndex,
        hintIndex: lastIndex,
        hintTerm: lastTerm,
        // The sender may be the leader of this term by the time the response arrives.
        repair: repairState(core, this.#following),
      } as const;
      return core.sendAfterTerm(to, body);
    }
    if (message.type !== "vote-request") return;
    core.sendAfterTerm(to, { type: "vote-response", pre: message.pre, granted: false });
  }

  #followLeader(core: CoreState, message: Message): void {
    if (core.isLeader)
      throw new InvariantError(`two leaders in term ${core.term}: ${core.self.id} and ${message.from}`);
    if (core.role !== "follower" || core.leader !== message.from) {
      this.#following.matchedIndex = 0;
      becomeFollower(core, core.term, message.from);
      core.leaderLinked = false;
    }
    heardLeader(core);
  }

  #snapshotSent(core: CoreState, to: NodeId, index: number, success: boolean): void {
    const peer = core.progress.get(to);
    if (peer?.state !== "snapshot") return;
    if (success) peer.snapshotIndex = index;
    peer.becomeProbe();
    // The receiver is still installing it. Probing resumes with its next message.
    peer.probePaused = true;
  }

  #snapshotReceived(core: CoreState, leader: ReplicaId, term: number, base: LogBase): void {
    if (term < core.term) return;
    if (term > core.term) becomeFollower(core, term, undefined);
    if (core.isLeader) throw new InvariantError(`two leaders in term ${core.term}: ${core.self.id} and ${leader.id}`);
    if (core.role !== "follower" || core.leader !== leader.id) becomeFollower(core, term, leader.id);
    heardLeader(core);
    handleSnapshotReceived(core, this.#following, leader, base);
    maybeApply(core);
  }

  #acknowledgeInstalled(core: CoreState, success: boolean): void {
    const storeId = this.#leaderStore(core);
    if (!success || core.leader === undefined || storeId === undefined) return;
    const repair = core.storage === "corrupt" ? "corrupt" : "sound";
    const body = {
      type: "append-response",
      success: true,
      index: core.log.durableIndex,
      hintIndex: 0,
      hintTerm: 0,
      repair,
    } as const;
    core.sendAfterLog({ id: core.leader, storeId }, body);
  }

  #leaderStore(core: CoreState): StoreId | undefined {
    const { configuration, leader } = core;
    if (configuration === undefined) return undefined;
    return membersOf(configuration).find((replica) => replica.id === leader)?.storeId;
  }
}

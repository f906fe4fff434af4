import type { NodeId } from "@revoada/fabric";
import { type CoreState, noPendingReads } from "./state.ts";

/** Failed elections that are taken for bad luck, and repeated without a back-off. */
const freeElections = 2;
const maxBackoffDoublings = 3;
/** The most election timeouts that are allowed for a sync. A disk that hung may be fast again. */
const maxSyncTimeouts = 10;

/** The time to allow for another voter's sync, judging by this replica's last. */
export function syncAllowanceMs(core: CoreState): number {
  return Math.min(core.log.syncMs, maxSyncTimeouts * core.electionTimeoutMs);
}

/**
 * Starts the election timer anew, uniform in [T, 2T): equal timeouts would split votes for ever (§5.2).
 *
 * While an election is open, the timer also allows for the voters' syncs, and its random part doubles with each further term that elects nobody. A
 * pre-vote raises no term, so a partition causes no back-off.
 */
export function restartElectionTimer(core: CoreState): void {
  const { leaderlessTerms } = core;
  const syncMs = leaderlessTerms > 0 && core.role !== "pre-candidate" ? syncAllowanceMs(core) : 0;
  const doublings = Math.min(maxBackoffDoublings, Math.max(0, leaderlessTerms - freeElections));
  core.electionDeadlineMs = core.nowMs + syncMs + core.electionTimeoutMs * (1 + core.random() * 2 ** doublings);
}

/** The longest gap decays with a half-life of about 7 s. */
const gapDecayMs = 10_000;

/** The longest time between two messages of a peer, older ones counting less. */
export function longestGapMs(beforeMs: number, gapMs: number): number {
  return Math.max(gapMs, beforeMs * Math.max(0, 1 - gapMs / gapDecayMs));
}

/**
 * How long a peer may be silent. A dead process closes its connections, so a peer with an open connection may just be
 * busy and gets the stall tolerance. A recently slow peer gets four times its longest gap, up to four times the
 * tolerance.
 */
export function patienceMs(core: CoreState, linked: boolean, gapMs: number): number {
  if (!linked || core.stallToleranceMs <= core.electionTimeoutMs) return core.electionTimeoutMs;
  return Math.min(Math.max(core.stallToleranceMs, 4 * gapMs), 4 * core.stallToleranceMs);
}

function leaderPatienceMs(core: CoreState): number {
  return patienceMs(core, core.leaderLinked, core.leaderGapMs);
}

/** The leader was heard: restarts the election timer. */
export function heardLeader(core: CoreState): void {
  const gapMs = core.nowMs - core.leaderHeardMs;
  core.leaderGapMs = core.leaderLinked ? longestGapMs(core.leaderGapMs, gapMs) : 0;
  core.leaderHeardMs = core.nowMs;
  core.leaderLinked = true;
  core.leaderlessTerms = 0;
  restartElectionTimer(core);
}

/**
 * True while this voter must reject candidates (dissertation §4.2.3): it leads, or heard a leader within {@link
 * patienceMs}. Also holds after a later term was seen, because the leader's lease may rely on it.
 */
export function hasLiveLeader(core: CoreState): boolean {
  return core.isLeader || core.nowMs - core.leaderHeardMs < leaderPatienceMs(core);
}

/** True if the election timeout has passed but the leader gets more time. Restarts the election timer for the rest of it. */
export function waitsForLeader(core: CoreState): boolean {
  const untilMs = core.leaderHeardMs + leaderPatienceMs(core);
  if (core.role !== "follower" || core.leader === undefined || core.nowMs >= untilMs) return false;
  core.electionDeadlineMs = untilMs + core.electionTimeoutMs * core.random();
  return true;
}

/**
 * True if the election timer has run out but other voters get a head start. Restarts the timer for that long. A longer election timeout would not do:
 * this voter would reject their campaigns for as long.
 */
export function delaysCampaign(core: CoreState): boolean {
  if (core.campaignDelayMs === 0 || core.electionDeadlineMs === core.delayedDeadlineMs) return false;
  core.electionDeadlineMs = core.nowMs + core.campaignDelayMs;
  core.delayedDeadlineMs = core.electionDeadlineMs;
  return true;
}

/** Stops following the leader. `why` defaults to a timeout. */
export function giveUpLeader(core: CoreState, why?: string): void {
  if (core.leader === undefined) return;
  const silence = core.leaderLinked
    ? `no heartbeat for ${Math.round(core.nowMs - core.leaderHeardMs)} ms, although its connection is open`
    : "no heartbeat within the election timeout";
  core.leaderLossReason = why ?? silence;
  core.leader = undefined;
}

/** The leader is known to have stepped down, so no lease depends on this voter any more. */
export function leaderResigned(core: CoreState): void {
  giveUpLeader(core, "it has stepped down");
  core.leaderHeardMs = -Infinity;
  core.leaderLinked = false;
  core.effect({ type: "role-changed" });
}

/** The connection to a peer has closed: from now on it may be silent for one election timeout only. */
export function linkLost(core: CoreState, peer: NodeId): void {
  const progress = core.progress.get(peer);
  if (progress !== undefined) {
    progress.linked = false;
    core.heartbeatDueMs = Math.min(core.heartbeatDueMs, core.nowMs + core.heartbeatMs);
  }
  if (core.leader !== peer || !core.leaderLinked) return;
  core.leaderLinked = false;
  const dueMs = core.leaderHeardMs + core.electionTimeoutMs * (1 + core.random());
  core.electionDeadlineMs = Math.min(core.electionDeadlineMs, Math.max(core.nowMs, dueMs));
}

/**
 * Forgets a recently heard leader, so that votes can be granted. Ignored with lease reads, because the lease may rely
 * on this voter.
 */
export function forgetLeader(core: CoreState): void {
  if (core.role !== "follower" || core.leader === undefined || core.lease !== undefined) return;
  core.leader = undefined;
  core.leaderHeardMs = -Infinity;
  core.leaderLinked = false;
  core.effect({ type: "role-changed" });
}

/** Becomes a follower in `term`. A leader that steps down rejects its pending reads and changes. `why` is logged. */
export function becomeFollower(
  core: CoreState,
  term: number,
  leader: NodeId | undefined,
  why = "a later term was seen",
): void {
  const changed = core.role !== "follower" || core.term !== term || core.leader !== leader;
  if (term > core.term) core.setTerm(term, undefined);
  if (core.leader !== undefined && core.leader !== leader) core.leaderLossReason = why;
  if (core.isLeader) stopLeading(core);
  core.role = "follower";
  core.leader = leader;
  core.votes.clear();
  core.lateVotes = undefined;
  restartElectionTimer(core);
  if (changed) core.effect({ type: "role-changed" });
}

function stopLeading(core: CoreState): void {
  for (const peer of core.progress.values()) {
    if (peer.state === "snapshot") core.effect({ type: "snapshot-cancel", to: peer.id });
  }
  core.progress.clear();
  core.uncommittedBytes = 0;
  core.outrun = undefined;
  core.leaderHeardMs = -Infinity;
  for (const id of [...core.reads.inRound, ...core.reads.queued]) core.reject(id, "not-leader");
  core.reads = noPendingReads();
  if (core.change !== undefined) core.reject(core.change.id, "lost-leadership");
  core.change = undefined;
  // The driver learns the result of a transfer from who leads next.
  core.transfer = undefined;
}

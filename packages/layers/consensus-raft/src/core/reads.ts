import { quorumValue } from "./configuration.ts";
import type { Progress } from "./progress.ts";
import type { CoreState } from "./state.ts";

/** For how long after a broadcast read rounds go to a quorum only. This bounds the delay that a slow follower adds to a read. */
const quorumOnlyMs = 5;

/** Starts the round that the next heartbeat carries. */
export function beginRound(core: CoreState): number {
  core.round += 1;
  core.lease?.begin(core.round, core.nowMs);
  return core.round;
}

/** Sends every follower a heartbeat, of a round that has just begun or of the latest one. */
export function broadcastHeartbeat(core: CoreState, fresh = false): void {
  // A lease starts at a round's send time, so each send needs its own round.
  if (!fresh && core.lease !== undefined) beginRound(core);
  core.heartbeatDueMs = isIdle(core) ? nextIdleHeartbeatMs(core) : core.nowMs + core.heartbeatMs;
  for (const peer of core.progress.values()) sendHeartbeat(core, peer);
}

/** The next multiple of the interval, when the other periodic work of the process wakes it anyway. */
function nextIdleHeartbeatMs({ nowMs, heartbeatMs, idleHeartbeatMs }: CoreState): number {
  return Math.max(nowMs + heartbeatMs, (Math.floor(nowMs / idleHeartbeatMs) + 1) * idleHeartbeatMs);
}

/** True if heartbeats have nothing to repair or renew: every follower is connected, has the whole log and answers, and there is no lease. */
function isIdle(core: CoreState): boolean {
  if (core.lease !== undefined) return false;
  for (const peer of core.progress.values()) {
    if (!peer.linked || peer.corrupt || peer.matchIndex < core.log.lastIndex) return false;
    if (core.nowMs - peer.lastHeardMs > core.electionTimeoutMs) return false;
  }
  return true;
}

function sendHeartbeat(core: CoreState, peer: Progress): void {
  // Capped at `matchIndex`, because the follower's log may diverge after it.
  const commit = Math.min(peer.matchIndex, core.commitIndex);
  peer.sentCommit = Math.max(peer.sentCommit, commit);
  core.send(peer, { type: "heartbeat", round: core.round, commit, repairIndex: peer.repairIndex });
}

export function handleRead(core: CoreState, id: number): void {
  if (!core.isLeader) return core.reject(id, "not-leader");
  if (holdsLease(core)) return core.effect({ type: "read-ready", ids: [id], index: core.commitIndex });
  const waiting = core.reads.queued.length + core.reads.inRound.length;
  if (waiting >= core.limits.maxPendingReads) return core.reject(id, "backpressure");
  core.reads.queued.push(id);
  startRound(core);
}

/**
 * Starts one round for all queued reads (§8; dissertation §6.4).
 *
 * Waits until an entry of this term has committed, because the commit index may lag before (etcd#7331). Round numbers
 * never repeat within a process and responses carry the term, so a late response cannot confirm another round
 * (etcd#20418).
 */
export function startRound(core: CoreState): void {
  const { reads } = core;
  if (reads.inRound.length > 0 || reads.queued.length === 0 || core.commitIndex < core.termStartIndex) return;
  reads.inRound = reads.queued;
  reads.queued = [];
  reads.index = core.commitIndex;
  reads.round = beginRound(core);
  sendRound(core);
  finishRound(core);
}

/**
 * Rounds in quick succession go only to the quorum that confirmed the last one. If a member of it does not respond, the next heartbeat carries the
 * round to all followers, so it is brought forward.
 */
function sendRound(core: CoreState): void {
  const { reads } = core;
  if (core.nowMs < reads.broadcastDueMs) {
    core.heartbeatDueMs = Math.min(core.heartbeatDueMs, core.nowMs + quorumOnlyMs);
    for (const peer of reads.quorum) sendHeartbeat(core, peer);
    return;
  }
  reads.broadcastDueMs = core.nowMs + quorumOnlyMs;
  broadcastHeartbeat(core, true);
}

/** Answers the reads of the current round once a quorum has confirmed that this is still the leader. */
export function finishRound(core: CoreState): void {
  const { reads, configuration } = core;
  if (reads.inRound.length === 0 || configuration === undefined) return;
  const confirmed = quorumValue(configuration, (voter) => {
    if (voter.id === core.self.id) return voter.storeId === core.self.storeId ? reads.round : 0;
    const peer = core.progress.get(voter.id);
    return peer === undefined || peer.storeId !== voter.storeId || peer.corrupt ? 0 : peer.round;
  });
  if (confirmed < reads.round) return;
  core.effect({ type: "read-ready", ids: reads.inRound, index: reads.index });
  reads.inRound = [];
  reads.quorum = [];
  for (const peer of core.progress.values()) if (peer.round >= reads.round) reads.quorum.push(peer);
  startRound(core);
}

/**
 * Repairs a voter that lost entries and perhaps a vote. Once all other voters confirm this term in a new round, the
 * lost vote cannot belong to a later term. The voter counts again when it has everything that was committed by then.
 */
export function advanceRepairs(core: CoreState): void {
  const configuration = core.configuration;
  if (configuration === undefined || core.commitIndex < core.termStartIndex) return;
  for (const peer of core.progress.values()) {
    if (!peer.corrupt || peer.repairIndex > 0) continue;
    if (peer.repairRound === 0) {
      peer.repairRound = beginRound(core);
      broadcastHeartbeat(core, true);
    }
    if (othersConfirmed(core, peer)) peer.repairIndex = core.commitIndex;
  }
}

function othersConfirmed(core: CoreState, repaired: Progress): boolean {
  const configuration = core.configuration;
  for (const voter of [...(configuration?.voters ?? []), ...(configuration?.outgoing ?? [])]) {
    if (voter.id === core.self.id || voter.id === repaired.id) continue;
    const peer = core.progress.get(voter.id);
    if (peer === undefined || peer.storeId !== voter.storeId || peer.round < repaired.repairRound) return false;
  }
  return true;
}

/** True while no other leader can exist, so that reads need no round. */
export function holdsLease(core: CoreState): boolean {
  const { lease, configuration, nowMs } = core;
  if (lease === undefined || configuration === undefined || !core.isLeader) return false;
  // Before an entry of the own term has committed, the commit index may lag (etcd#7331).
  if (lease.isTransferred || core.transfer !== undefined || core.commitIndex < core.termStartIndex) return false;
  const sinceMs = quorumValue(configuration, (voter) => {
    if (voter.id === core.self.id) return voter.storeId === core.self.storeId ? nowMs : -Infinity;
    const peer = core.progress.get(voter.id);
    return peer === undefined || peer.storeId !== voter.storeId || peer.corrupt ? -Infinity : peer.confirmedMs;
  });
  return nowMs - sinceMs < lease.durationMs;
}

/** Invalidates the lease until a new round is confirmed. */
export function voidLease(core: CoreState): void {
  if (core.lease === undefined) return;
  core.lease.voidUpTo(core.round);
  for (const peer of core.progress.values()) peer.confirmedMs = -Infinity;
}

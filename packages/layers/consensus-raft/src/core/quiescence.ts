import type { NodeId, ReplicaId } from "@revoada/fabric";
import type { Progress } from "./progress.ts";
import { beginRound, broadcastHeartbeat } from "./reads.ts";
import { restartElectionTimer } from "./roles.ts";
import type { CoreState } from "./state.ts";

/** Election timeouts after which a follower on a silent host is no longer waited for. */
const goneTimeouts = 2;

function isGone(core: CoreState, peer: Progress): boolean {
  const silentMs = core.nowMs - peer.lastHeardMs;
  if (peer.state === "snapshot" || silentMs <= goneTimeouts * core.electionTimeoutMs) return false;
  return core.presence?.isGone(peer.id) === true;
}

/** True if all reachable followers are up to date and no request is pending. */
function isIdle(core: CoreState): boolean {
  const { log, reads, configurations, quiesceRound } = core;
  const { lastIndex } = log;
  if (core.commitIndex !== lastIndex || log.durableIndex !== lastIndex || log.hasWrites || core.storage !== "ok")
    return false;
  if (core.change !== undefined || core.transfer !== undefined) return false;
  if (reads.queued.length > 0 || reads.inRound.length > 0) return false;
  if (configurations.currentIndex > core.commitIndex || configurations.current?.outgoing !== undefined) return false;
  if (!core.isVoter || core.commitIndex < core.termStartIndex) return false;
  const asked = quiesceRound?.term === core.term && quiesceRound.lastIndex === lastIndex ? quiesceRound.round : 0;
  for (const peer of core.progress.values()) {
    if (peer.departingUntilMs !== Infinity) return false;
    if (isGone(core, peer)) continue;
    if (peer.corrupt || peer.state !== "replicate" || peer.matchIndex !== lastIndex || peer.round < asked) return false;
  }
  return true;
}

/** True while the group is quiescent. */
export function isQuiescent(core: CoreState): boolean {
  const { quiescence } = core;
  if (quiescence === undefined || quiescence.term !== core.term || quiescence.leader !== core.leader) return false;
  return core.isLeader ? isIdle(core) : core.role === "follower";
}

/**
 * Called when heartbeats are due. Returns true if none are needed, because the group became quiescent or its final
 * round was sent.
 *
 * An append with the commit index may have been lost. Only a response to a round that started after the last commit
 * proves that a follower is up to date.
 */
export function quiesceInstead(core: CoreState): boolean {
  const { presence, leader } = core;
  if (presence === undefined || leader === undefined || !isIdle(core)) return false;
  const { quiesceRound, term } = core;
  const { lastIndex } = core.log;
  if (quiesceRound?.term !== term || quiesceRound.lastIndex !== lastIndex) {
    core.quiesceRound = { term, lastIndex, round: beginRound(core) };
    broadcastHeartbeat(core, true);
    return true;
  }
  const uncovered: ReplicaId[] = [];
  let mayQuiesce = true;
  for (const peer of core.progress.values()) {
    if (presence.covers(peer.id)) continue;
    uncovered.push({ id: peer.id, storeId: peer.storeId });
    if (!isGone(core, peer)) mayQuiesce = false;
  }
  if (uncovered.length > 0) core.effect({ type: "quiesce-asked", term, peers: uncovered });
  if (mayQuiesce) core.quiescence = { leader, term };
  return mayQuiesce;
}

/** A follower's host has agreed with the leader's that this group is covered. */
export function quiesceFollower(core: CoreState, leader: NodeId, term: number): void {
  if (core.presence === undefined || core.role !== "follower" || core.leader !== leader || core.term !== term) return;
  core.quiescence = { leader, term };
}

/** Copies the times of the latest beats into the core, before a decision that needs them. */
export function refreshPresence(core: CoreState): void {
  const { presence, leader, nowMs } = core;
  if (presence === undefined || leader === undefined) return;
  if (!core.isLeader) {
    core.leaderHeardMs = Math.max(core.leaderHeardMs, Math.min(nowMs, presence.heardMs(leader)));
    return;
  }
  for (const peer of core.progress.values())
    peer.lastHeardMs = Math.max(peer.lastHeardMs, Math.min(nowMs, presence.heardMs(peer.id)));
}

/** Resumes heartbeats and election timers, as if the last beat had been a heartbeat. */
export function wake(core: CoreState): void {
  if (core.quiescence === undefined) return;
  refreshPresence(core);
  core.quiescence = undefined;
  if (core.isLeader) {
    core.heartbeatDueMs = core.nowMs;
    return;
  }
  const dueMs = core.leaderHeardMs + core.electionTimeoutMs * (1 + core.random());
  core.electionDeadlineMs = Math.max(core.electionDeadlineMs, dueMs);
}

/** Ends quiescence where this step has changed the leader or the term, or has given the group work. */
export function endQuiescence(core: CoreState): void {
  if (core.quiescence === undefined || isQuiescent(core)) return;
  core.quiescence = undefined;
  if (core.isLeader) core.heartbeatDueMs = core.nowMs + core.heartbeatMs;
}

/** Called when the election timer expires. True if the leader was heard through a beat of its host. */
export function wasHeard(core: CoreState): boolean {
  const { presence, leader } = core;
  if (presence === undefined || leader === undefined || core.role !== "follower") return false;
  refreshPresence(core);
  if (core.nowMs - presence.heardMs(leader) >= core.electionTimeoutMs) return false;
  restartElectionTimer(core);
  return true;
}

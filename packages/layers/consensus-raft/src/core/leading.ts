import type { NodeId } from "@revoada/fabric";
import { quorumValue } from "./configuration.ts";
import { handOver, hasDeparted, syncProgress } from "./membership.ts";
import type { Progress } from "./progress.ts";
import { advanceRepairs, broadcastHeartbeat, finishRound, voidLease } from "./reads.ts";
import { appendOwn, broadcastAppend, maybeApply, maybeCommit, sendAppend, sendEntries } from "./replication.ts";
import { quiesceInstead } from "./quiescence.ts";
import { becomeFollower, longestGapMs, patienceMs, syncAllowanceMs } from "./roles.ts";
import type { CoreState } from "./state.ts";
import { entryOverheadBytes, type Message, type RejectReason, type RepairState } from "./types.ts";

const empty = new Uint8Array(0);

/** Becomes leader and appends a no-op, whose commit also commits all earlier entries (§8). */
export function becomeLeader(core: CoreState): void {
  core.role = "leader";
  core.leader = core.self.id;
  core.lateVotes = undefined;
  core.leaderlessTerms = 0;
  core.progress.clear();
  core.uncommittedBytes = core.log.bytesBetween(core.commitIndex + 1, core.log.lastIndex);
  core.termStartIndex = core.log.lastIndex + 1;
  if (core.lease !== undefined) core.lease.isTransferred = false;
  syncProgress(core, core.termStartIndex);
  // Voters that have just answered get the stall tolerance for their first response too.
  for (const peer of core.progress.values()) peer.linked = core.votes.has(peer.id);
  core.votes.clear();
  voidLease(core);
  core.effect({ type: "role-changed" });
  appendOwn(core, "noop", empty);
  core.heartbeatDueMs = core.nowMs + core.heartbeatMs;
  broadcastAppend(core);
}

/** When a quorum was last heard, this replica included. `tolerant` adds the stall tolerance for voters with an open connection. */
export function quorumHeardMs(core: CoreState, tolerant = false): number {
  const configuration = core.configuration;
  if (configuration === undefined) return -Infinity;
  return quorumValue(configuration, (voter) => {
    if (voter.id === core.self.id) return voter.storeId === core.self.storeId ? core.nowMs : -Infinity;
    const peer = core.progress.get(voter.id);
    // A corrupt voter does not count towards commits, so it does not count here.
    if (peer === undefined || peer.storeId !== voter.storeId || peer.corrupt) return -Infinity;
    return peer.lastHeardMs + (tolerant ? patienceMs(core, peer.linked, peer.gapMs) - core.electionTimeoutMs : 0);
  });
}

/** Handles a tick on the leader: check-quorum, timeouts and heartbeats. */
export function tickLeader(core: CoreState): void {
  const hangs = isOutrun(core);
  const alone = core.nowMs - quorumHeardMs(core, true) > core.electionTimeoutMs;
  // Steps down when a majority has not responded within the election timeout (check-quorum), and when only its disk hangs.
  if (hangs) return handOver(core, "its disk did not finish a write in time");
  if (alone) return becomeFollower(core, core.term, undefined, "no majority answered within the election timeout");
  if (core.transfer !== undefined && core.nowMs >= core.transfer.deadlineMs) {
    core.effect({ type: "transfer-done", id: core.transfer.id, success: false });
    core.transfer = undefined;
    voidLease(core);
  }
  for (const peer of core.progress.values()) {
    if (core.nowMs >= peer.snapshotDeadlineMs) {
      core.effect({ type: "snapshot-cancel", to: peer.id });
      peer.becomeProbe();
    }
    if (hasDeparted(core, peer)) forgetPeer(core, peer);
  }
  if (core.isWriteOverdue) maybeApply(core);
  core.recordCommit();
  if (core.nowMs < core.heartbeatDueMs || quiesceInstead(core)) return;
  const dueMs = heartbeatDueAfterAppends(core);
  if (dueMs > core.nowMs) core.heartbeatDueMs = dueMs;
  else broadcastHeartbeat(core);
}

/** With equal disks, one voter's write may take twice as long as another's, because it waits for the sync before it. */
const outrunFactor = 3;

/**
 * True if the other voters would do better without this leader: they have committed entries that its disk is much too slow with. A sole voter is
 * never outrun, and neither is a leader whose followers are as slow.
 */
function isOutrun(core: CoreState): boolean {
  const { durableIndex, oldestWriteMs } = core.log;
  if (oldestWriteMs === undefined || core.commitIndex <= durableIndex) return false;
  const waitedMs = core.nowMs - oldestWriteMs;
  if (core.outrun?.durableIndex !== durableIndex)
    core.outrun = { durableIndex, patienceMs: Math.max(core.limits.storageStallMs, outrunFactor * waitedMs) };
  return waitedMs >= core.outrun.patienceMs;
}

/** Acknowledged appends replace heartbeats, unless a lease, a read or a repair needs a round. */
function heartbeatDueAfterAppends(core: CoreState): number {
  if (core.lease !== undefined || core.reads.inRound.length > 0 || core.progress.size === 0) return core.nowMs;
  let contactMs = core.nowMs;
  for (const peer of core.progress.values()) {
    if (peer.state !== "replicate" || peer.corrupt) return core.nowMs;
    contactMs = Math.min(contactMs, peer.sentMs, peer.advancedMs);
  }
  return contactMs + core.heartbeatMs;
}

function forgetPeer(core: CoreState, peer: Progress): void {
  if (peer.state === "snapshot") core.effect({ type: "snapshot-cancel", to: peer.id });
  core.progress.delete(peer.id);
}

/** After a pause of this process: restarts the timers of all peers, and confirms leadership with a new round. */
export function resumeLeader(core: CoreState): void {
  for (const peer of core.progress.values()) peer.lastHeardMs = core.nowMs;
  voidLease(core);
  broadcastHeartbeat(core);
}

/** The monotonic clock may have paused, so leases are invalid. */
export function clockJumped(core: CoreState): void {
  if (!core.isLeader || core.lease === undefined) return;
  voidLease(core);
  broadcastHeartbeat(core);
}

function refusal(core: CoreState): RejectReason | undefined {
  if (!core.isLeader) return "not-leader";
  // A removed leader only commits its own removal. Proposals wait for its successor.
  return core.transfer !== undefined || !core.isVoter ? "transferring" : undefined;
}

/** Appends commands, as many as the limits allow, and rejects the others. */
export function handlePropose(core: CoreState, id: number, payloads: readonly Uint8Array[]): void {
  const refused = refusal(core);
  if (refused !== undefined) return core.reject(id, refused);
  const firstIndex = core.log.lastIndex + 1;
  let count = 0;
  let backlogBytes = core.log.writingBytes;
  for (const payload of payloads) {
    const bytes = payload.length + entryOverheadBytes;
    if (payload.length > core.limits.maxCommandBytes) break;
    if (core.uncommittedBytes > 0 && core.uncommittedBytes + bytes > core.limits.maxUncommittedBytes) break;
    if (backlogBytes > 0 && backlogBytes + bytes > core.limits.maxBacklogBytes) break;
    backlogBytes += bytes;
    appendOwn(core, "command", payload);
    count += 1;
  }
  if (count > 0) core.effect({ type: "proposed", id, firstIndex, term: core.term, count });
  const next = payloads[count];
  if (next !== undefined)
    core.reject(id, next.length > core.limits.maxCommandBytes ? "too-large" : "backpressure", count);
  if (count > 0) broadcastAppend(core);
}

/** Sends an empty append to followers that do not know the commit index yet. */
export function announceCommit(core: CoreState): void {
  for (const peer of core.progress.values()) {
    if (peer.sentCommit < core.commitIndex && peer.state === "replicate") sendAppend(core, peer, true);
  }
}

/** Records a response and returns its sender's progress, or undefined if the response must be ignored. */
function answering(core: CoreState, message: Message, repair: RepairState): Progress | undefined {
  const peer = core.progress.get(message.from);
  if (!core.isLeader || peer === undefined || peer.storeId !== message.fromStore) return undefined;
  peer.gapMs = peer.linked ? longestGapMs(peer.gapMs, core.nowMs - peer.lastHeardMs) : 0;
  peer.lastHeardMs = core.nowMs;
  peer.linked = true;
  peer.active = true;
  if (repair === "corrupt" && !peer.corrupt) peer.becomeCorrupt();
  // A delayed response from before the corruption.
  if (peer.corrupt && repair === "sound") return undefined;
  if (peer.corrupt && repair === "refilled" && peer.repairIndex > 0) peer.corrupt = false;
  return peer;
}

export function handleAppendResponse(core: CoreState, message: Message & { readonly type: "append-response" }): void {
  const peer = answering(core, message, message.repair);
  if (peer === undefined) return;
  if (!message.success) {
    const hint = agreementHint(core, message.hintIndex, message.hintTerm);
    if (peer.refused(message.index, hint)) sendEntries(core, peer);
    return;
  }
  if (message.index > core.log.lastIndex) return;
  const fresh = peer.acknowledged(message.index);
  if (peer.state === "probe") peer.becomeReplicate();
  if (peer.state === "snapshot" && core.log.term(peer.matchIndex) !== undefined) {
    core.effect({ type: "snapshot-cancel", to: peer.id });
    peer.becomeReplicate();
  }
  if (fresh) {
    peer.advancedMs = core.nowMs;
    maybeCommit(core);
  }
  sendEntries(core, peer);
  continueTransfer(core, peer);
  if (hasDeparted(core, peer)) forgetPeer(core, peer);
}

/** Skips back over whole terms: the largest index at which this log may agree with one that has `hintTerm` at `hintIndex`. */
function agreementHint(core: CoreState, hintIndex: number, hintTerm: number): number {
  let index = Math.min(hintIndex, core.log.lastIndex);
  while (index > core.log.baseIndex) {
    const term = core.log.term(index);
    if (term === undefined || term <= hintTerm) break;
    index -= 1;
  }
  return index;
}

export function handleHeartbeatResponse(
  core: CoreState,
  message: Message & { readonly type: "heartbeat-response" },
): void {
  const peer = answering(core, message, message.repair);
  if (peer === undefined) return;
  peer.round = Math.max(peer.round, Math.min(message.round, core.round));
  if (core.lease !== undefined) peer.confirmedMs = core.lease.sentMs(peer.round);
  finishRound(core);
  advanceRepairs(core);
  maybeCommit(core);
  peer.probePaused = false;
  const stuck = peer.matchAtHeartbeat === peer.matchIndex;
  peer.matchAtHeartbeat = peer.matchIndex;
  if (peer.state === "probe") {
    sendAppend(core, peer, true);
  } else if (peer.matchIndex < core.log.lastIndex && stuck) {
    recoverLost(core, peer);
  }
  if (hasDeparted(core, peer)) forgetPeer(core, peer);
}

/** Probes again if in-flight entries made no progress between two heartbeats. */
function recoverLost(core: CoreState, peer: Progress): void {
  if (peer.state !== "replicate") return;
  if (
    peer.nextIndex <= core.log.lastIndex &&
    !peer.isFull(core.limits.maxInFlightMessages, core.limits.maxInFlightBytes)
  ) {
    return sendEntries(core, peer);
  }
  const prevIndex = peer.nextIndex - 1;
  const prevTerm = core.log.term(prevIndex);
  if (prevTerm === undefined) return peer.becomeProbe();
  core.send(peer, { type: "append", prevIndex, prevTerm, commit: core.commitIndex, entries: [] });
}

/** The successor syncs the entries in flight, which may wait for one sync, and then its vote. */
export function transferAllowanceMs(core: CoreState): number {
  return 3 * syncAllowanceMs(core);
}

export function handleTransfer(core: CoreState, id: number, to: NodeId): void {
  if (!core.isLeader) return core.reject(id, "not-leader");
  if (to === core.self.id) return core.effect({ type: "transfer-done", id, success: true });
  if (core.transfer !== undefined) return core.reject(id, "transferring");
  const peer = core.progress.get(to);
  const voter = core.configuration?.voters.some((member) => member.id === to && member.storeId === peer?.storeId);
  if (peer === undefined || voter !== true || peer.corrupt) return core.reject(id, "not-a-voter");
  core.transfer = { id, to, deadlineMs: core.nowMs + core.electionTimeoutMs + transferAllowanceMs(core), told: false };
  peer.probePaused = false;
  sendEntries(core, peer);
  continueTransfer(core, peer);
}

/** Dissertation §3.10: the successor campaigns once it has everything. */
function continueTransfer(core: CoreState, peer: Progress): void {
  const { transfer } = core;
  if (transfer === undefined || transfer.to !== peer.id || transfer.told) return;
  if (peer.matchIndex !== core.log.lastIndex) return;
  transfer.told = true;
  if (core.lease !== undefined) core.lease.isTransferred = true;
  core.send(peer, { type: "timeout-now" });
}

import {
  type Configuration,
  InvariantError,
  type LogBase,
  type LogEntry,
  type NodeId,
  type ReplicaId,
} from "@revoada/fabric";
import { decodeConfiguration } from "./configuration-codec.ts";
import { campaign } from "./election.ts";
import { configurationFollowed } from "./membership.ts";
import { commitTo, maybeApply } from "./replication.ts";
import type { CoreState } from "./state.ts";
import type { Message, MessageBody, RepairState } from "./types.ts";

/** Follower state for the current term. */
export interface Following {
  /** Equal to the leader's log up to here. */
  matchedIndex: number;
  /** The term in which a corrupt log was repaired. Reported to the leader for the rest of that term. */
  repairedTerm: number;
}

/** The log's repair state, as reported in responses. */
export function repairState(core: CoreState, following: Following): RepairState {
  if (core.storage === "corrupt") return "corrupt";
  return following.repairedTerm === core.term ? "refilled" : "sound";
}

function leaderOf(message: Message): ReplicaId {
  return { id: message.from, storeId: message.fromStore };
}

/** Configurations among entries; undefined if one of them cannot be read. */
function configurationsIn(entries: readonly LogEntry[]): readonly [number, Configuration][] | undefined {
  const found: [number, Configuration][] = [];
  for (const entry of entries) {
    if (entry.kind !== "configuration") continue;
    try {
      found.push([entry.index, decodeConfiguration(entry.payload)]);
    } catch {
      return undefined;
    }
  }
  return found;
}

/**
 * Stops the core if the leader's entry contradicts a committed one. Raft rules that out, unless a voter has forgotten what it acknowledged. Terms
 * never decrease along a log, so a compacted entry cannot have had a later term than the base.
 */
export function forks(core: CoreState, leader: NodeId, index: number, term: number): boolean {
  if (index === 0 || index > core.commitIndex) return false;
  const own = core.log.term(index);
  if (own === undefined ? term <= core.log.baseTerm : term === own) return false;
  core.forked = true;
  core.effect({ type: "forked", leader, index });
  return true;
}

/** AppendEntries, at the receiver (§5.3). */
export function handleAppend(
  core: CoreState,
  following: Following,
  message: Message & { readonly type: "append" },
): void {
  if (core.installing !== undefined) return;
  const repair = repairState(core, following);
  const accept = (index: number): void => {
    following.matchedIndex = Math.max(following.matchedIndex, index);
    const body = { type: "append-response", success: true, index, hintIndex: 0, hintTerm: 0, repair } as const;
    core.sendAfterLog(leaderOf(message), body);
    // Ends a new leader's probe with what is durable, so that entries keep arriving while the disk hangs.
    if (core.isWriteOverdue && repair === "sound")
      core.send(leaderOf(message), { ...body, index: Math.min(index, core.log.durableIndex) });
  };
  const { prevIndex, prevTerm, entries } = message;
  if (forks(core, message.from, prevIndex, prevTerm)) return;
  if (prevIndex < core.commitIndex && entries.some(({ index, term }) => forks(core, message.from, index, term))) return;
  // Committed entries match the leader's log, so it can continue after the commit index.
  if (prevIndex < core.commitIndex) return accept(core.commitIndex);
  if (!core.log.matches(prevIndex, prevTerm)) return refuse(core, message, repair);
  const configurations = configurationsIn(entries);
  // A correct leader never sends this, so ignore it.
  if (configurations === undefined) return;
  const fresh = entries.findIndex((entry) => !core.log.matches(entry.index, entry.term));
  // Backpressure: entries beyond the write backlog are dropped, and the leader resends them.
  if (fresh >= 0 && core.log.writingBytes >= core.limits.maxBacklogBytes) return;
  if (fresh >= 0) appendFrom(core, entries, fresh, configurations);
  const last = prevIndex + entries.length;
  commitTo(core, Math.min(message.commit, last));
  maybeApply(core);
  accept(last);
}

function appendFrom(
  core: CoreState,
  entries: readonly LogEntry[],
  fresh: number,
  configurations: readonly [number, Configuration][],
): void {
  const first = (entries[fresh] as LogEntry).index;
  if (first <= core.commitIndex)
    throw new InvariantError(`entry ${first} conflicts although ${core.commitIndex} is committed`);
  let changed = false;
  if (first <= core.log.lastIndex) {
    core.truncate(first);
    changed = core.configurations.truncate(first);
  }
  for (let at = fresh; at < entries.length; at += 1) core.append(entries[at] as LogEntry);
  for (const [index, configuration] of configurations) {
    if (index < first) continue;
    core.configurations.push(index, configuration);
    changed = true;
  }
  if (changed) configurationFollowed(core);
}

function refuse(core: CoreState, message: Message & { readonly type: "append" }, repair: RepairState): void {
  let hintIndex = Math.min(message.prevIndex, core.log.lastIndex);
  while (hintIndex > core.commitIndex) {
    const term = core.log.term(hintIndex);
    if (term === undefined || term <= message.prevTerm) break;
    hintIndex -= 1;
  }
  const hintTerm = core.log.term(hintIndex) ?? 0;
  const body = {
    type: "append-response",
    success: false,
    index: message.prevIndex,
    hintIndex,
    hintTerm,
    repair,
  } as const;
  answer(core, message, body);
}

/**
 * Sends an answer that promises nothing without waiting for an overdue write of the term. A repair is reported only once it is durable. A replica without a durable
 * entry may have no durable term either, and would not honour the leader's lease after a restart.
 */
function answer(core: CoreState, to: Message, body: MessageBody & { readonly repair: RepairState }): void {
  if (core.isWriteOverdue && body.repair === "sound" && core.log.durableIndex > 0) core.send(leaderOf(to), body);
  else core.sendAfterTerm(leaderOf(to), body);
}

/** A heartbeat needs no disk, so its answer does not wait for one (etcd#7617). */
export function handleHeartbeat(
  core: CoreState,
  following: Following,
  message: Message & { readonly type: "heartbeat" },
): void {
  // The leader's commit index assumes earlier acknowledgements. A corrupt log may have lost those entries and hold
  // overwritten ones instead.
  const known = core.storage === "corrupt" ? following.matchedIndex : core.log.lastIndex;
  if (core.installing === undefined) commitTo(core, Math.min(message.commit, known));
  const { repairIndex } = message;
  const refilled = Math.min(following.matchedIndex, core.log.durableIndex);
  if (core.storage === "corrupt" && repairIndex > 0 && refilled >= repairIndex) {
    core.storage = "ok";
    following.repairedTerm = core.term;
    // A vote of this term may have been lost. Recording one for the elected leader is safe.
    core.setTerm(core.term, message.from);
    core.effect({ type: "role-changed" });
  }
  const body = { type: "heartbeat-response", round: message.round, repair: repairState(core, following) } as const;
  answer(core, message, body);
  if (core.isWriteOverdue) maybeApply(core);
  core.recordCommit();
}

/** Leadership transfer: campaigns immediately, overriding the leader's lease. */
export function handleTimeoutNow(core: CoreState): void {
  if (core.role === "follower" && core.isVoter) campaign(core, true);
}

/** §5.3: a log that has a committed entry's index and term agrees with the leader's up to there. Any other waits for the next append. */
export function handleForwardCommitted(
  core: CoreState,
  following: Following,
  { index, term }: { readonly index: number; readonly term: number },
): void {
  if (core.isLeader || core.installing !== undefined || term !== core.term) return;
  if (index <= following.matchedIndex && core.log.matches(index, term)) commitTo(core, index);
}

/** Installs a received and verified snapshot, unless the log already covers it. */
export function handleSnapshotReceived(core: CoreState, following: Following, leader: ReplicaId, base: LogBase): void {
  if (core.installing !== undefined || forks(core, leader.id, base.index, base.term)) return;
  const repair = repairState(core, following);
  const accept = (index: number): void => {
    following.matchedIndex = Math.max(following.matchedIndex, index);
    core.sendAfterLog(leader, { type: "append-response", success: true, index, hintIndex: 0, hintTerm: 0, repair });
  };
  if (base.index <= core.commitIndex) return accept(core.commitIndex);
  if (core.log.matches(base.index, base.term)) {
    commitTo(core, base.index);
    return accept(base.index);
  }
  core.installing = base;
  core.effect({ type: "snapshot-install", base });
}

/** On success, the machine was restored and the log starts after the snapshot. */
export function handleSnapshotInstalled(core: CoreState, following: Following, base: LogBase, success: boolean): void {
  core.installing = undefined;
  if (success) {
    core.log.reset(base.index, base.term);
    core.configurations.reset(base.index, base.configuration);
    core.commitIndex = Math.max(core.commitIndex, base.index);
    core.appliedIndex = base.index;
    core.applying = false;
    core.snapshotDueIndex = base.index + core.snapshotIntervalEntries;
    following.matchedIndex = base.index;
    core.effect({ type: "committed", index: core.commitIndex });
    configurationFollowed(core);
  }
  maybeApply(core);
}

import { timestamp } from "@revoada/workload/objects";
import type { BackupState, BackupStatus } from "./types.ts";

const firstRetryMs = 60_000;
/** The least time that a backup may be late. */
const graceMs = 600_000;

export interface Moment {
  readonly nowMs: number;
  /** Who holds the cluster's lock. */
  readonly running: string | undefined;
  readonly nextTime: (schedule: string, afterMs: number) => number | undefined;
}

/** When the next backup is due, and from when the last one is stale. */
function timesOf({ settings, success, attempt }: BackupState, moment: Moment): { nextMs?: number; staleMs: number } {
  const { schedule, sinceMs = 0 } = settings ?? {};
  if (schedule === undefined) return { staleMs: Infinity };
  const after = (timeMs: number): number => moment.nextTime(schedule, timeMs) ?? Infinity;
  // A time from a clock that was far ahead must not suspend the schedule.
  const past = (timeMs = 0): number => (timeMs > moment.nowMs + graceMs ? 0 : timeMs);
  const dueMs = after(Math.max(past(sinceMs), past(success?.finishedMs)));
  const staleMs = Math.max(after(dueMs), dueMs + graceMs);
  if (attempt === undefined) return { nextMs: dueMs, staleMs };
  const triedMs = past(attempt.failedMs ?? attempt.startedMs);
  const isTakeover = attempt.failedMs === undefined && attempt.count === 1;
  const pauseMs = isTakeover ? 0 : firstRetryMs * 4 ** (attempt.count - 1);
  return { nextMs: Math.min(triedMs + pauseMs, after(triedMs)), staleMs };
}

export function statusOf(state: BackupState, moment: Moment): BackupStatus {
  const { success, attempt, retentionError } = state;
  const { nowMs, running } = moment;
  const { nextMs, staleMs } = timesOf(state, moment);
  const isInterrupted = attempt !== undefined && attempt.failedMs === undefined && running === undefined;
  const error = isInterrupted ? `it was interrupted on ${attempt.node}` : attempt?.error;
  const isStale = nowMs >= staleMs;
  const age = success === undefined ? "there is none yet" : `the last is from ${timestamp(success.startedMs)}`;
  const problems = [
    error && `the last backup failed: ${error}`,
    isStale && `a whole backup is overdue: ${age}`,
    retentionError && `old backups were not deleted: ${retentionError}`,
  ];
  const problem = problems.filter(Boolean).join("; ") || undefined;
  return { ...state, running, nextMs, isStale, problem, isFailed: error !== undefined };
}

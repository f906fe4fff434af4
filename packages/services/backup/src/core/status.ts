import { timestamp } from "@revoada/workload/internal/objects";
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

/** A time from a clock that was far ahead must not suspend a schedule. */
function unlessAhead({ nowMs }: Moment, timeMs = 0): number {
  return timeMs > nowMs + graceMs ? 0 : timeMs;
}

/** What was due when it was cancelled waits for the next scheduled time. */
function postponed(moment: Moment, schedule: string, dueMs: number, cancelledMs: number | undefined): number {
  const timeMs = unlessAhead(moment, cancelledMs);
  return timeMs === 0 || dueMs > timeMs ? dueMs : (moment.nextTime(schedule, timeMs) ?? Infinity);
}

function nextVerification({ settings, verification, cancelledMs }: BackupState, moment: Moment): number | undefined {
  if (settings?.verify === undefined) return undefined;
  const { schedule, sinceMs } = settings.verify;
  const lastMs = Math.max(
    ...[sinceMs, settings.sinceMs, verification?.finishedMs].map((timeMs) => unlessAhead(moment, timeMs)),
  );
  return postponed(moment, schedule, moment.nextTime(schedule, lastMs) ?? Infinity, cancelledMs?.verification);
}

/** When the next backup is due, and from when the last one is stale. */
function timesOf(
  { settings, success, attempt, cancelledMs }: BackupState,
  moment: Moment,
): { nextMs?: number; staleMs: number } {
  const { schedule, sinceMs = 0 } = settings ?? {};
  if (schedule === undefined) return { staleMs: Infinity };
  const after = (timeMs: number): number => moment.nextTime(schedule, timeMs) ?? Infinity;
  const past = (timeMs?: number): number => unlessAhead(moment, timeMs);
  const next = (timeMs: number): number => postponed(moment, schedule, timeMs, cancelledMs?.backup);
  const dueMs = after(Math.max(past(sinceMs), past(success?.finishedMs)));
  const staleMs = Math.max(after(dueMs), dueMs + graceMs);
  if (attempt === undefined) return { nextMs: next(dueMs), staleMs };
  const triedMs = past(attempt.failedMs ?? attempt.startedMs);
  if (attempt.lacksChoice === true && attempt.failedMs !== undefined) return { nextMs: next(after(triedMs)), staleMs };
  const isTakeover = attempt.failedMs === undefined && attempt.count === 1;
  const pauseMs = isTakeover ? 0 : firstRetryMs * 4 ** (attempt.count - 1);
  return { nextMs: next(Math.min(triedMs + pauseMs, after(triedMs))), staleMs };
}

export function statusOf(state: BackupState, moment: Moment): BackupStatus {
  const { success, attempt, retentionError, obstacle, verification } = state;
  const { nowMs, running } = moment;
  const { nextMs, staleMs } = timesOf(state, moment);
  const isInterrupted = attempt !== undefined && attempt.failedMs === undefined && running === undefined;
  const error = isInterrupted ? `it was interrupted on ${attempt.node}` : attempt?.error;
  const isStale = nowMs >= staleMs;
  const age = success === undefined ? "there is none yet" : `the last is from ${timestamp(success.startedMs)}`;
  const problems = [
    // In other words, so that a failure after it is another problem, with a message of its own.
    error && `the last backup ${attempt?.lacksChoice && !isInterrupted ? "is partial" : "failed"}: ${error}`,
    obstacle && !error?.includes(obstacle) && `the next backup will fail: ${obstacle}`,
    verification?.error && `the last verification failed: ${verification.error}; repeat it with: revoada backup verify`,
    isStale && `a whole backup is overdue: ${age}`,
    retentionError && `old backups were not deleted: ${retentionError}`,
  ];
  const problem = problems.filter(Boolean).join("; ") || undefined;
  const nextVerificationMs = nextVerification(state, moment);
  return { ...state, running, nextMs, nextVerificationMs, isStale, problem, isFailed: error !== undefined };
}

import { isFromFuture } from "@revoada/utils";
import type { ManagerState } from "./machine.ts";
import type { Timestamp, UnitState } from "./unit.ts";

/** Moves the times that a clock in the future has stored to the present, with their distances. Returns true if there were any. */
export function redateUnit(state: UnitState, nowMs: number): boolean {
  const { times, job, startLimit, triggerLimit } = state;
  const others = [state.lastTriggerMs, job?.queuedMs, job?.runningSinceMs, startLimit?.sinceMs, triggerLimit?.sinceMs];
  const latestMs = Math.max(...Object.values(times), ...others.map((timeMs) => timeMs ?? 0));
  if (!isFromFuture(latestMs, nowMs)) return false;
  const aheadMs = latestMs - nowMs;
  const moved = (timeMs: number): number => (isFromFuture(timeMs, nowMs) ? timeMs - aheadMs : timeMs);
  if (state.deadlineMs !== undefined && isFromFuture(times.StateChange ?? 0, nowMs)) state.deadlineMs -= aheadMs;
  for (const [name, timeMs] of Object.entries(times)) times[name as Timestamp] = moved(timeMs);
  if (state.lastTriggerMs !== undefined) state.lastTriggerMs = moved(state.lastTriggerMs);
  for (const limit of [startLimit, triggerLimit]) if (limit !== undefined) limit.sinceMs = moved(limit.sinceMs);
  if (job !== undefined) job.queuedMs = moved(job.queuedMs);
  if (job?.runningSinceMs !== undefined) job.runningSinceMs = moved(job.runningSinceMs);
  return true;
}

/** The same for the time of the boot and the stamps of persistent timers. */
export function redateManager(state: ManagerState, nowMs: number): boolean {
  const names = Object.keys(state.stamps).filter((name) => isFromFuture(state.stamps[name] ?? 0, nowMs));
  for (const name of names) state.stamps[name] = nowMs;
  if (!isFromFuture(state.bootMs, nowMs)) return names.length > 0;
  state.bootMs = nowMs;
  return true;
}

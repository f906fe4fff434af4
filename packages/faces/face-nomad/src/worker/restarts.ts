import type { RestartPolicy } from "../job/types.ts";
import { formatDuration, toMs } from "../time.ts";

/** The restarts within the current interval of a restart policy. */
export interface RestartWindow {
  readonly startMs: number;
  readonly count: number;
}

export interface RestartDecision {
  readonly window: RestartWindow;
  readonly reason: string;
  /** Undefined if the task fails instead. */
  readonly delayMs?: number;
}

/** Applies a restart policy to one exit. `jitter`, from 0 to 1, lengthens the delay by up to a quarter. */
export function decideRestart(
  policy: RestartPolicy,
  before: RestartWindow,
  nowMs: number,
  jitter: number,
): RestartDecision {
  const { Attempts, Interval, Delay, Mode } = policy;
  const isOver = nowMs >= before.startMs + toMs(Interval) || nowMs < before.startMs;
  const window = isOver ? { startMs: nowMs, count: 1 } : { ...before, count: before.count + 1 };
  if (window.count <= Attempts)
    return { window, reason: "Restart within policy", delayMs: toMs(Delay * (1 + jitter / 4)) };
  if (Mode === "delay")
    return {
      window,
      reason: "Exceeded allowed attempts, applying a delay",
      delayMs: window.startMs + toMs(Interval) - nowMs,
    };
  if (Attempts <= 0) return { window, reason: "Policy allows no restarts" };
  return {
    window,
    reason: `Exceeded allowed attempts ${Attempts} in interval ${formatDuration(Interval)} and mode is "fail"`,
  };
}

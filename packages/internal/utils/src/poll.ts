import type { Clock } from "@revoada/fabric";
import { sleepOrThrow } from "@revoada/fabric/internal/util";

/** How often and how long {@link poll} asks. */
export interface PollOptions {
  readonly clock: Clock;
  readonly signal?: AbortSignal | undefined;
  /** The pause after each attempt. */
  readonly intervalMs: number;
  /** A function, for a limit that may grow during the wait. */
  readonly withinMs: number | (() => number);
}

/**
 * Repeats `ask` until it returns anything but undefined or false. Resolves with undefined if an attempt that began after the deadline has no answer either.
 * An error of `ask` ends the wait, and so does the signal.
 */
export async function poll<T>(
  ask: () => T | undefined | false | Promise<T | undefined | false>,
  options: PollOptions,
): Promise<T | undefined> {
  const { clock, intervalMs, withinMs } = options;
  const startedMs = clock.monotonicMs();
  for (;;) {
    // Read before the attempt, so that a stall during one does not end the wait without another look.
    const waitedMs = clock.monotonicMs() - startedMs;
    const answer = await ask();
    if (answer !== undefined && answer !== false) return answer;
    if (waitedMs >= (typeof withinMs === "number" ? withinMs : withinMs())) return undefined;
    await sleepOrThrow(intervalMs, options);
  }
}

import type { Clock } from "../seams/clock.ts";
import { sleep } from "./wait.ts";

/** The share by which one period may be cut short. Callers count periods, and measure by how much one was late. */
const maxShortening = 0.1;

/**
 * The delay until the next run of periodic work: from nine tenths of `periodMs` to all of it. Within about ten runs the work falls on the multiples of
 * its period, where it shares a wake-up with other periodic work. In an idle process, waking costs more than most such work.
 *
 * Each process has a monotonic clock of its own, so nodes do not act in step.
 */
export function alignedDelayMs(periodMs: number, clock: Pick<Clock, "monotonicMs">): number {
  return periodMs - Math.min(clock.monotonicMs() % periodMs, maxShortening * periodMs);
}

/** The pause of a polling loop: resolves after {@link alignedDelayMs}, or as soon as the signal aborts. */
export function sleepAligned(
  periodMs: number,
  context: { readonly clock: Pick<Clock, "schedule" | "monotonicMs">; readonly signal?: AbortSignal | undefined },
): Promise<void> {
  return sleep(alignedDelayMs(periodMs, context.clock), context);
}

import type { ReschedulePolicy } from "../job/types.ts";
import type { Allocation, RescheduleEvent } from "../state/records.ts";
import { toMs, toNs } from "../time.ts";

const keptEvents = 5;

/** An unknown allocation is rescheduled as if it had failed when its node was lost. */
const failedMsOf = ({ endedMs, unknownSinceMs }: Allocation): number => endedMs ?? unknownSinceMs ?? 0;

function nextDelay({ Delay, DelayFunction, MaxDelay }: ReschedulePolicy, failed: Allocation): number {
  const [last, beforeLast] = failed.RescheduleTracker?.Events.toReversed() ?? [];
  if (last === undefined || DelayFunction === "constant") return Delay;
  // An allocation that ran for longer than the longest delay starts a new series.
  if (toNs(failedMsOf(failed)) - last.RescheduleTime > MaxDelay) return Delay;
  if (DelayFunction === "exponential") return Math.min(MaxDelay, 2 * last.Delay);
  return Math.min(
    MaxDelay,
    last.Delay + (beforeLast !== undefined && beforeLast.Delay <= last.Delay ? beforeLast.Delay : 0),
  );
}

export function hasAttemptsLeft(
  policy: ReschedulePolicy | null | undefined,
  allocation: Allocation,
  atMs: number,
): boolean {
  if (!policy) return false;
  const recent = (allocation.RescheduleTracker?.Events ?? []).filter(
    ({ RescheduleTime }) => toNs(atMs) - RescheduleTime < policy.Interval,
  );
  return policy.Unlimited || recent.length < policy.Attempts;
}

/** When a failed allocation is replaced; infinity if its attempts are used up. */
export function rescheduleAtMs(policy: ReschedulePolicy | null, failed: Allocation): number {
  const failedMs = failedMsOf(failed);
  return policy !== null && hasAttemptsLeft(policy, failed, failedMs)
    ? failedMs + toMs(nextDelay(policy, failed))
    : Infinity;
}

/** The history that the replacement of a failed allocation carries on. */
export function rescheduleHistory(
  policy: ReschedulePolicy,
  failed: Allocation,
  nowNs: number,
): readonly RescheduleEvent[] {
  const event = {
    RescheduleTime: nowNs,
    PrevAllocID: failed.ID,
    PrevNodeID: failed.NodeID,
    Delay: nextDelay(policy, failed),
  };
  return [...(failed.RescheduleTracker?.Events ?? []).slice(-Math.max(keptEvents, policy.Attempts)), event];
}

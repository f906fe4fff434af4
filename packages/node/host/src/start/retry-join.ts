import { isFabricError, type Clock, type Logger } from "@revoada/fabric";
import { takeoverAfterMs } from "@revoada/formation/internal";
import { sleep } from "@revoada/utils";

/** The delay between join attempts. */
const joinRetryMs = 500;

export interface RetryJoinOptions {
  readonly clock: Pick<Clock, "monotonicMs" | "schedule">;
  readonly signal: AbortSignal;
  readonly patienceMs: number;
  /** While a cluster bootstraps, refusals and timeouts are retried too. */
  readonly isEarly: boolean;
  readonly logger?: Logger;
}

/**
 * Retries a join on transient errors, such as during an election. Rejects with the last error after `patienceMs`, or later if it waits for the name of a
 * dead member.
 */
export async function retryJoin<T>(
  ask: () => Promise<T>,
  { clock, signal, patienceMs, isEarly, logger }: RetryJoinOptions,
): Promise<T> {
  let untilMs = clock.monotonicMs() + patienceMs;
  let awaitsName = false;
  let wasDialled = false;
  for (;;) {
    try {
      return await ask();
    } catch (error) {
      if (isFabricError(error, "CLUSTER_NAME_TAKEN") && error.retryable && !awaitsName) {
        logger?.info("waiting to take the name over", { reason: error.message });
        awaitsName = true;
        untilMs += takeoverAfterMs;
      }
      const mayChange = isEarly
        ? isFabricError(error, "JOIN_REFUSED", "JOIN_UNREACHABLE", "TRANSPORT_UNSUPPORTED") ||
          (isFabricError(error) && error.retryable)
        : isFabricError(error, "JOIN_REFUSED", "CLUSTER_NAME_TAKEN") && error.retryable;
      // A busy leader or a lost packet can fail one attempt.
      const isFirstDial = isFabricError(error, "JOIN_DIAL_BACK_FAILED") && !wasDialled;
      if (isFirstDial) wasDialled = true;
      if (signal.aborted || !(mayChange || isFirstDial) || clock.monotonicMs() >= untilMs) throw error;
    }
    await sleep(joinRetryMs, { clock });
  }
}

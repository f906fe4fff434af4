import { isFabricError, type Clock } from "@revoada/fabric";

/** The delay between join attempts. */
const joinRetryMs = 500;

export interface RetryJoinOptions {
  readonly clock: Pick<Clock, "monotonicMs" | "schedule">;
  readonly signal: AbortSignal;
  readonly patienceMs: number;
  /** While a cluster bootstraps, refusals and timeouts are retried too. */
  readonly isEarly: boolean;
}

/** Retries a join on transient errors, such as during an election. Rejects with the last error after `patienceMs`. */
export async function retryJoin<T>(
  ask: () => Promise<T>,
  { clock, signal, patienceMs, isEarly }: RetryJoinOptions,
): Promise<T> {
  const untilMs = clock.monotonicMs() + patienceMs;
  for (;;) {
    try {
      return await ask();
    } catch (error) {
      const mayChange = isEarly
        ? isFabricError(error, "JOIN_REFUSED", "JOIN_UNREACHABLE", "TRANSPORT_UNSUPPORTED") ||
          (isFabricError(error) && error.retryable)
        : isFabricError(error, "JOIN_REFUSED") && error.retryable;
      if (signal.aborted || !mayChange || clock.monotonicMs() >= untilMs) throw error;
    }
    await new Promise<void>((resolve) => void clock.schedule(joinRetryMs, resolve));
  }
}

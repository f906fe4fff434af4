import { isFabricError } from "../errors.ts";
import type { Clock } from "../seams/clock.ts";
import type { Logger } from "../seams/logger.ts";
import { sleep } from "./wait.ts";

const minRetryMs = 100;
const maxRetryMs = 5_000;

/** The dependencies of a background task. */
export interface TaskContext {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Stops the task. */
  readonly signal: AbortSignal;
}

/** The exponential back-off after `failures` earlier failures. */
export function retryDelayMs(failures: number): number {
  return Math.min(minRetryMs * 2 ** failures, maxRetryMs);
}

/** Runs `attempt` until it resolves or the signal aborts. Warns with `message` once per cause, except for an expired watch. */
export async function retry(message: string, context: TaskContext, attempt: () => Promise<unknown>): Promise<void> {
  const { clock, logger, signal } = context;
  let loggedCause: string | undefined;
  for (let failures = 0; !signal.aborted; failures += 1) {
    const startedMs = clock.monotonicMs();
    try {
      await attempt();
      return;
    } catch (error) {
      if (signal.aborted) return;
      const cause = isFabricError(error) ? error.code : String(error);
      if (cause !== loggedCause && cause !== "CATALOG_COMPACTED") logger.warn(message, { error });
      loggedCause = cause;
      // A watch that worked for a while starts a new series of failures.
      if (clock.monotonicMs() - startedMs > maxRetryMs) failures = 0;
      await sleep(retryDelayMs(failures), context);
    }
  }
}

/** Runs `watch` again whenever it ends or fails, until the signal aborts. */
export async function keepWatching(message: string, context: TaskContext, watch: () => Promise<void>): Promise<void> {
  while (!context.signal.aborted) {
    await retry(message, context, watch);
    await sleep(minRetryMs, context);
  }
}

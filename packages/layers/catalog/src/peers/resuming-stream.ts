import { type Clock, isFabricError } from "@revoada/fabric";
import { sleep } from "@revoada/utils";
import type { CatalogPool } from "./replica-pool.ts";

const firstPauseMs = 20;
const longestPauseMs = 1_000;

export interface LastingStreamOptions {
  readonly pool: CatalogPool;
  readonly clock: Clock;
  readonly verb: string;
  /** The parameters with which the stream resumes at the next replica. */
  readonly parameters: () => Promise<readonly unknown[]>;
  /** Called before the first item of each replica. */
  readonly onStart?: () => void;
  readonly signal: AbortSignal;
}

/** Yields the items of a stream, failing over to another replica when it breaks. Ends when the signal aborts. */
export async function* resumingStream(options: LastingStreamOptions): AsyncGenerator<unknown, void, undefined> {
  const { pool, clock, verb, parameters, onStart, signal } = options;
  let pauseMs = firstPauseMs;
  while (!signal.aborted) {
    try {
      const stream = await pool.open(verb, await parameters(), signal);
      onStart?.();
      for await (const item of pool.items(stream, signal)) {
        pauseMs = firstPauseMs;
        yield item;
      }
    } catch (error) {
      if (signal.aborted) return;
      if (!pool.isLoss(error) && !(isFabricError(error) && error.retryable)) throw error;
    }
    await sleep(pauseMs, { clock, signal });
    pauseMs = Math.min(2 * pauseMs, longestPauseMs);
  }
}

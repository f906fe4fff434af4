import type { Clock } from "../seams/clock.ts";
import { onAbort } from "./abort.ts";

/** The clock that times a wait, and a signal that ends it early. */
export interface WaitContext {
  readonly clock: Pick<Clock, "schedule">;
  readonly signal?: AbortSignal | undefined;
}

/** Settles as `work` does, or resolves with undefined after `waitMs` or when the signal aborts. The work itself is not stopped. */
export function waitAtMost<Result>(
  waitMs: number,
  work: PromiseLike<Result>,
  context: WaitContext,
): Promise<Result | undefined> {
  const over = Promise.withResolvers<undefined>();
  const cancel = afterDelayOrAbort(waitMs, context, () => over.resolve(undefined));
  return Promise.race([work, over.promise]).finally(cancel);
}

/** Resolves after `delayMs`, or as soon as the signal aborts. */
export function sleep(delayMs: number, context: WaitContext): Promise<void> {
  return new Promise((resolve) => void afterDelayOrAbort(delayMs, context, resolve));
}

/** Like {@link sleep}, but rejects with the signal's reason. */
export async function sleepOrThrow(delayMs: number, context: WaitContext): Promise<void> {
  await sleep(delayMs, context);
  context.signal?.throwIfAborted();
}

function afterDelayOrAbort(delayMs: number, { clock, signal }: WaitContext, callback: () => void): () => void {
  if (signal === undefined) return clock.schedule(delayMs, callback);
  const cancel = (): void => {
    cancelTimer();
    stopListening();
  };
  const finish = (): void => {
    cancel();
    callback();
  };
  const cancelTimer = clock.schedule(delayMs, finish);
  const stopListening = onAbort(signal, finish);
  if (signal.aborted) finish();
  return cancel;
}

import type { Clock, FabricError } from "@revoada/fabric";

/** A signal aborted by a timer. Callers must call `clear` to release the timer. */
export interface Deadline {
  readonly signal: AbortSignal;
  readonly clear: () => void;
}

/** A deadline on the injected clock, which may be virtual. `timeout` creates the abort reason. */
export function deadlineOf(clock: Clock, timeoutMs: number, timeout: () => FabricError): Deadline {
  const controller = new AbortController();
  const clear = clock.schedule(timeoutMs, () => controller.abort(timeout()));
  return { signal: controller.signal, clear };
}

/** Settles as `work` does, or rejects with the signal's reason, whichever is first. The work itself is not stopped. */
export function unlessAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const give = (): void => reject(signal.reason as Error);
    if (signal.aborted) give();
    else signal.addEventListener("abort", give, { once: true });
    const settled = (): void => signal.removeEventListener("abort", give);
    work.finally(settled).then(resolve, reject);
  });
}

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

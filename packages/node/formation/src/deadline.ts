import type { Clock, FabricError } from "@revoada/fabric";

/** Gives `work` a signal that aborts after `timeoutMs` on the injected clock, which may be virtual. `timeout` creates the reason. */
export async function withDeadline<T>(
  clock: Clock,
  timeoutMs: number,
  timeout: () => FabricError,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const controller = new AbortController();
  const cancel = clock.schedule(timeoutMs, () => controller.abort(timeout()));
  try {
    return await work(controller.signal);
  } finally {
    cancel();
  }
}

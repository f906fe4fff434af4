import type { Clock } from "@revoada/fabric";

/** Runs work that yields after each portion, and lets other events be handled in between. Rejects once `signal` aborts. */
export async function inTurns<T>(steps: Generator<void, T, undefined>, clock: Clock, signal?: AbortSignal): Promise<T> {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    await new Promise<void>((resolve) => clock.nextTurn(resolve));
    signal?.throwIfAborted();
  }
}

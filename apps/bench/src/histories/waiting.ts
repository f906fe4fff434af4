import { setTimeout as sleep } from "node:timers/promises";

const pollMs = 300;

/** Repeats `look` until its result is good, or the time is up. Resolves with the last result. */
export async function pollUntil<T>(
  look: () => Promise<T>,
  isGood: (result: T) => boolean,
  withinMs: number,
  signal: AbortSignal,
): Promise<T> {
  const deadlineMs = performance.now() + withinMs;
  for (;;) {
    const result = await look();
    if (isGood(result) || performance.now() >= deadlineMs) return result;
    await sleep(pollMs, undefined, { signal });
  }
}

/** How tests and campaigns wait for real processes. `expect.poll` has the same deadline; see `vitest.config.ts`. */
import { setTimeout as pause } from "node:timers/promises";
import { messageOf } from "@revoada/utils";

/** Only ends a wait that has failed, so it is sized for a busy machine. */
export const deadlineMs = 90_000;

/** How long and how often to ask. */
export interface WaitOptions {
  /** Default: {@link deadlineMs}. */
  readonly withinMs?: number;
  /** The pause after each attempt. Default: 100. */
  readonly intervalMs?: number;
  /** Asks again after an error, as a daemon that starts needs. By default an error ends the wait. */
  readonly retriesErrors?: boolean;
  readonly signal?: AbortSignal | undefined;
}

/** A wait has reached its deadline. The cause is the last error of an attempt, if there was one. */
export class WaitTimeoutError extends Error {
  override readonly name = "WaitTimeoutError";
}

/** Polls until `ask` returns anything but undefined or false. A function as `what` is only called at the deadline. */
export async function until<T>(
  what: string | (() => string | Promise<string>),
  ask: () => T | undefined | false | Promise<T | undefined | false>,
  options: WaitOptions = {},
): Promise<T> {
  const { withinMs = deadlineMs, intervalMs = 100, retriesErrors = false, signal } = options;
  const endMs = performance.now() + withinMs;
  let cause: unknown;
  for (;;) {
    signal?.throwIfAborted();
    try {
      const answer = await ask();
      if (answer !== undefined && answer !== false) return answer;
    } catch (error) {
      if (!retriesErrors) throw error;
      cause = error;
    }
    if (performance.now() > endMs) break;
    await pause(intervalMs, undefined, signal === undefined ? {} : { signal });
  }
  const awaited = typeof what === "string" ? what : await what();
  const reason = cause === undefined ? "" : ` (${messageOf(cause)})`;
  throw new WaitTimeoutError(`waited ${withinMs} ms for ${awaited}${reason}`, { cause });
}

/** Repeats `attempt` until it does not throw, by default twice a second. After the deadline, rejects with its last error. */
export async function eventually<T>(
  attempt: () => T | Promise<T>,
  options: Omit<WaitOptions, "retriesErrors"> = {},
): Promise<T> {
  const ask = async (): Promise<{ readonly result: T }> => ({ result: await attempt() });
  try {
    return (await until("a success", ask, { intervalMs: 500, ...options, retriesErrors: true })).result;
  } catch (error) {
    throw error instanceof WaitTimeoutError ? error.cause : error;
  }
}

/** The options of a wait whose length is measured, while daemons start or fail. */
export function closely(withinMs: number): WaitOptions {
  return { withinMs, intervalMs: 15, retriesErrors: true };
}

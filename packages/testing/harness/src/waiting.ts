/** How tests and campaigns wait for real processes. `expect.poll` has the same deadline; see `vitest.config.ts`. */
import { systemClock } from "@revoada/fabric/node";
import { messageOf, poll } from "@revoada/utils";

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

type Ask<T> = () => T | undefined | false | Promise<T | undefined | false>;

/** As {@link until}, but resolves with undefined at the deadline. For a wait whose outcome is judged later. */
export function atMost<T>(ask: Ask<T>, options: Omit<WaitOptions, "retriesErrors">): Promise<T | undefined> {
  const { withinMs = deadlineMs, intervalMs = 100, signal } = options;
  return poll(ask, { clock: systemClock(), signal, intervalMs, withinMs });
}

/** Resolves with the answer, which is undefined at the deadline, and the last error of an attempt. */
async function keepAsking<T>(ask: Ask<T>, options: WaitOptions): Promise<{ answer: T | undefined; cause: unknown }> {
  let cause: unknown;
  const attempt = async (): Promise<T | undefined | false> => {
    try {
      return await ask();
    } catch (error) {
      if (options.retriesErrors !== true) throw error;
      cause = error;
      return undefined;
    }
  };
  const answer = await atMost(attempt, options);
  return { answer, cause };
}

/** Polls until `ask` returns anything but undefined or false. A function as `what` is only called at the deadline. */
export async function until<T>(
  what: string | (() => string | Promise<string>),
  ask: Ask<T>,
  options: WaitOptions = {},
): Promise<T> {
  const { answer, cause } = await keepAsking(ask, options);
  if (answer !== undefined) return answer;
  const awaited = typeof what === "string" ? what : await what();
  const reason = cause === undefined ? "" : ` (${messageOf(cause)})`;
  throw new Error(`waited ${options.withinMs ?? deadlineMs} ms for ${awaited}${reason}`, { cause });
}

/** Repeats `attempt` until it does not throw, by default twice a second. After the deadline, rejects with its last error. */
export async function eventually<T>(
  attempt: () => T | Promise<T>,
  options: Omit<WaitOptions, "retriesErrors"> = {},
): Promise<T> {
  const ask = async (): Promise<{ readonly result: T }> => ({ result: await attempt() });
  const { answer, cause } = await keepAsking(ask, { intervalMs: 500, ...options, retriesErrors: true });
  if (answer === undefined) throw cause;
  return answer.result;
}

/** The options of a wait whose length is measured, while daemons start or fail. */
export function closely(withinMs: number): WaitOptions {
  return { withinMs, intervalMs: 15, retriesErrors: true };
}

import { sleep, type TaskContext } from "../helpers/retry.ts";

/** Resolves with undefined if `work` takes longer than `waitMs` or the signal aborts. It does not cancel the work. */
export function waitAtMost<Result>(
  waitMs: number,
  work: Promise<Result>,
  { clock, signal }: Omit<TaskContext, "logger">,
): Promise<Result | undefined> {
  const done = new AbortController();
  const timeout = sleep(waitMs, { clock, signal: AbortSignal.any([signal, done.signal]) }).then(() => undefined);
  return Promise.race([work, timeout]).finally(() => done.abort());
}

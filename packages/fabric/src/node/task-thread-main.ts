/** The entry of a task thread: calls the exports of the module that `workerData` names. */
import { parentPort, workerData } from "node:worker_threads";
import { onIgnoredDefect } from "../failures/handlers.ts";

/** The outcome of a task. Cloning drops an error's own fields, so they travel beside it. */
export type TaskAnswer = { readonly result: unknown } | { readonly error: unknown; readonly fields: object };

/** A defect that a task has ignored. */
export type IgnoredDefect = { readonly reason: string; readonly error: Error; readonly fields: object };

onIgnoredDefect((reason, error) =>
  parentPort?.postMessage({ reason, error, fields: { ...(error as object) } } satisfies IgnoredDefect, []),
);

const tasks = (await import(workerData as string)) as Record<string, (...args: unknown[]) => unknown>;

async function answer(name: string, args: unknown[]): Promise<void> {
  try {
    parentPort?.postMessage({ result: await tasks[name]?.(...args) } satisfies TaskAnswer, []);
  } catch (error) {
    parentPort?.postMessage({ error, fields: { ...(error as object) } } satisfies TaskAnswer, []);
  }
}

parentPort?.on("message", ([name, args]: readonly [string, unknown[]]) => void answer(name, args));

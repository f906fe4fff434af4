import type { ServiceTask } from "../../src/thread/task.ts";

/** The work of a service that does nothing. */
export const idleTask: ServiceTask = { name: "idle", module: import.meta.url };

export async function startTask(): Promise<AsyncDisposable> {
  return new AsyncDisposableStack();
}

import { ignore } from "@revoada/fabric/internal/util";

/** Runs tasks one after the other, in the order of the calls. */
export class Mutex {
  #tail: Promise<unknown> = Promise.resolve();

  /** Settles as `task` does. A failure does not affect later tasks. */
  run<Result>(task: () => Result | PromiseLike<Result>): Promise<Result> {
    const result = this.#tail.then(() => task());
    this.#tail = result.catch(ignore("the caller gets the error"));
    return result;
  }

  /** Resolves when the tasks that are queued now have ended. */
  idle(): Promise<unknown> {
    return this.#tail;
  }
}

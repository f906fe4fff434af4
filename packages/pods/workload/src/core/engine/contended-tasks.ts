import type { ResourceRef } from "@revoada/fabric";
import { refText } from "../../helpers/objects.ts";
import { type Task, taskKey } from "./tasks.ts";

/**
 * The tasks that lost a race for an object. Each gets a transaction of its own, so that an object that changes all the time cannot fail the
 * transactions of all other tasks.
 */
export class ContendedTasks {
  readonly #waiting = new Map<string, Task>();
  /** The tasks that wrote each object of the last transaction, until that commits. */
  readonly #writers = new Map<string, Task[]>();

  get size(): number {
    return this.#waiting.size;
  }

  has(task: Task): boolean {
    return this.#waiting.size > 0 && this.#waiting.has(taskKey(task));
  }

  /** The task that has waited longest. */
  take(): Task | undefined {
    const [task] = this.#waiting.values();
    if (task !== undefined) this.#waiting.delete(taskKey(task));
    return task;
  }

  recordWrite(task: Task, ref: ResourceRef): void {
    const key = refText(ref);
    const writers = this.#writers.get(key);
    if (writers === undefined) this.#writers.set(key, [task]);
    else writers.push(task);
  }

  forgetWrites(): void {
    this.#writers.clear();
  }

  /** A failed transaction does not name the object that conflicted, but the watch then delivers its change. Adds and returns the tasks that wrote it. */
  addWritersOf(ref: ResourceRef): readonly Task[] {
    const writers = this.#writers.size === 0 ? [] : (this.#writers.get(refText(ref)) ?? []);
    for (const task of writers) this.#waiting.set(taskKey(task), task);
    return writers;
  }
}

import type { ResourceRef } from "@revoada/fabric";
import type { Plan, Moment } from "../controllers/plan.ts";
import type { ClusterView } from "./cluster-view.ts";

/** A request to reconcile one object with one controller. */
export interface Task {
  readonly controller: string;
  readonly ref: ResourceRef;
}

export interface Controller {
  readonly name: string;
  /** Lower ranks run first. */
  readonly rank: number;
  /** Returns undefined if there is nothing to do. */
  reconcile(
    view: ClusterView,
    ref: ResourceRef,
    moment: Moment,
  ): Plan | { readonly plan: Plan; readonly isDone: boolean } | undefined;
}

/** A deduplicating queue, ordered by controller rank and then by arrival. */
export class TaskQueue {
  readonly #ranks: Map<string, Task>[] = [];
  readonly #rankOf: (controller: string) => number;

  constructor(rankOf: (controller: string) => number) {
    this.#rankOf = rankOf;
  }

  get size(): number {
    return this.#ranks.reduce((total, tasks) => total + (tasks?.size ?? 0), 0);
  }

  add(task: Task): void {
    const rank = this.#rankOf(task.controller);
    const tasks = (this.#ranks[rank] ??= new Map<string, Task>());
    const key = taskKey(task);
    if (!tasks.has(key)) tasks.set(key, task);
  }

  delete(task: Task): void {
    this.#ranks[this.#rankOf(task.controller)]?.delete(taskKey(task));
  }

  take(): Task | undefined {
    for (const tasks of this.#ranks) {
      const first = tasks?.entries().next();
      if (first === undefined || first.done === true) continue;
      const [key, task] = first.value;
      tasks.delete(key);
      return task;
    }
    return undefined;
  }
}

export function taskKey({ controller, ref }: Task): string {
  return `${controller} ${ref.group ?? ""}/${ref.kind}/${ref.namespace ?? ""}/${ref.name}`;
}

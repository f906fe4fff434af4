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

interface Rank {
  readonly tasks: Map<string, Task>;
  /** Kept between calls, because a new iterator would pass over all the deleted entries. */
  readonly cursor: Iterator<[string, Task]>;
}

function newRank(): Rank {
  const tasks = new Map<string, Task>();
  return { tasks, cursor: tasks.entries() };
}

/** A deduplicating queue, ordered by controller rank and then by arrival. */
export class TaskQueue {
  readonly #ranks: (Rank | undefined)[] = [];
  readonly #rankOf: (controller: string) => number;

  constructor(rankOf: (controller: string) => number) {
    this.#rankOf = rankOf;
  }

  get size(): number {
    return this.#ranks.reduce((total, rank) => total + (rank?.tasks.size ?? 0), 0);
  }

  add(task: Task): void {
    (this.#ranks[this.#rankOf(task.controller)] ??= newRank()).tasks.set(taskKey(task), task);
  }

  delete(task: Task): void {
    this.#ranks[this.#rankOf(task.controller)]?.tasks.delete(taskKey(task));
  }

  take(): Task | undefined {
    for (const rank of this.#ranks) {
      // An iterator that has reached the end would not see later entries.
      if (rank === undefined || rank.tasks.size === 0) continue;
      const [key, task] = rank.cursor.next().value as [string, Task];
      rank.tasks.delete(key);
      return task;
    }
    return undefined;
  }
}

export function taskKey({ controller, ref }: Task): string {
  return `${controller} ${ref.group ?? ""}/${ref.kind}/${ref.namespace ?? ""}/${ref.name}`;
}

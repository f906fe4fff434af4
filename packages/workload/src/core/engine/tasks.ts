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
class RankedQueue {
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

  get hasRankZero(): boolean {
    return (this.#ranks[0]?.tasks.size ?? 0) > 0;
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

/** While both kinds of tasks wait, one in this many is a resync, so that constant changes cannot starve it. */
const resyncShare = 4;

/**
 * Prefers tasks that a change triggered to those of the initial list. Most of those find nothing to do, and would delay the replacement of the pods of
 * the master that has just failed.
 */
export class TaskQueue {
  readonly #changes: RankedQueue;
  readonly #resync: RankedQueue;
  #taken = 0;

  constructor(rankOf: (controller: string) => number) {
    this.#changes = new RankedQueue(rankOf);
    this.#resync = new RankedQueue(rankOf);
  }

  get size(): number {
    return this.#changes.size + this.#resync.size;
  }

  get hasRankZero(): boolean {
    return this.#changes.hasRankZero;
  }

  add(task: Task, isResync: boolean): void {
    (isResync ? this.#resync : this.#changes).add(task);
  }

  delete(task: Task): void {
    this.#changes.delete(task);
    this.#resync.delete(task);
  }

  take(): Task | undefined {
    const isResyncDue = !this.hasRankZero && ++this.#taken % resyncShare === 0;
    return (isResyncDue ? this.#resync.take() : undefined) ?? this.#changes.take() ?? this.#resync.take();
  }
}

export function taskKey({ controller, ref }: Task): string {
  return `${controller} ${ref.group ?? ""}/${ref.kind}/${ref.namespace ?? ""}/${ref.name}`;
}

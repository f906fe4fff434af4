import type { ResourceRef } from "@revoada/fabric";
import type { KubernetesObject } from "../../types/meta.ts";
import type { Plan, Moment } from "../controllers/plan.ts";
import type { ClusterView } from "./cluster-view.ts";

/** A request to reconcile one object with one controller. */
export interface Task {
  readonly controller: string;
  readonly ref: ResourceRef;
  /** The version of an object that caused the task, for a controller that needs it even after its deletion. */
  readonly subject?: KubernetesObject;
}

export interface Controller {
  readonly name: string;
  /** Lower ranks run first. */
  readonly rank: number;
  /** How long a task waits, so that one run covers many changes. */
  delayMs?(view: ClusterView): number;
  /** Returns undefined if there is nothing to do. */
  reconcile(
    view: ClusterView,
    ref: ResourceRef,
    moment: Moment,
    subject?: KubernetesObject,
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

/** How often a task runs in one round. */
const maxRunsPerRound = 4;
/** A round ends when no other change waits, or once a task has been postponed for this many turns of the engine. */
const maxPostponedTurns = 20;

/**
 * Prefers tasks that a change triggered to those of the initial list. Most of those find nothing to do, and would delay the replacement of the pods of
 * the master that has just failed.
 *
 * A task that is triggered again and again, such as a large scale-up, is postponed to the next round so that it cannot starve higher ranks.
 */
export class TaskQueue {
  readonly #changes: RankedQueue;
  readonly #resync: RankedQueue;
  readonly #counterOf: (task: Task) => string | undefined;
  readonly #runs = new Map<string, number>();
  readonly #postponed = new Map<string, Task>();
  #turns = 0;
  #taken = 0;

  /** `counterOf` names the counter of a task's runs in a round. A task without one is never postponed. */
  constructor(rankOf: (controller: string) => number, counterOf: (task: Task) => string | undefined) {
    this.#counterOf = counterOf;
    this.#changes = new RankedQueue(rankOf);
    this.#resync = new RankedQueue(rankOf);
  }

  get size(): number {
    return this.#changes.size + this.#resync.size + this.#postponed.size;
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
    this.#postponed.delete(taskKey(task));
  }

  startTurn(): void {
    if (this.#postponed.size > 0 && ++this.#turns > maxPostponedTurns) this.#startRound();
  }

  take(): Task | undefined {
    const isResyncDue = !this.hasRankZero && ++this.#taken % resyncShare === 0;
    return (isResyncDue ? this.#resync.take() : undefined) ?? this.#takeChange() ?? this.#resync.take();
  }

  #takeChange(): Task | undefined {
    for (;;) {
      if (this.#changes.size === 0) this.#startRound();
      const task = this.#changes.take();
      const counter = task && this.#counterOf(task);
      if (task === undefined || counter === undefined) return task;
      const runs = (this.#runs.get(counter) ?? 0) + 1;
      this.#runs.set(counter, runs);
      if (runs <= maxRunsPerRound) return task;
      this.#postponed.set(taskKey(task), task);
    }
  }

  #startRound(): void {
    for (const task of this.#postponed.values()) this.#changes.add(task);
    this.#postponed.clear();
    this.#runs.clear();
    this.#turns = 0;
  }
}

export function taskKey({ controller, ref }: Task): string {
  return `${controller} ${ref.group ?? ""}/${ref.kind}/${ref.namespace ?? ""}/${ref.name}`;
}

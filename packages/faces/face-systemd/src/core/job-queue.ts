import type { ManagerState } from "./machine.ts";
import { areConflicting, blockersOf, mergeTypes, Transaction } from "./transaction.ts";
import type { UnitTable } from "./unit-table.ts";
import { isDown, isUp, type Job, type JobType, type Unit } from "./unit.ts";

export type JobResult = "done" | "failed" | "canceled" | "timeout" | "dependency" | "assert" | "skipped" | "invalid";

export interface JobOwner {
  readonly table: UnitTable;
  readonly state: ManagerState;
  readonly nowMs: number;
  onJobQueued(unit: Unit, job: Job): void;
  onJobFinished(unit: Unit, job: Job, result: JobResult): void;
}

export function jobDeadlineMs({ state: { job }, settings }: Unit): number {
  if (job === undefined) return Infinity;
  return Math.min(
    job.queuedMs + settings.JobTimeoutSec,
    (job.runningSinceMs ?? Infinity) + settings.JobRunningTimeoutSec,
  );
}

/** Queues and completes jobs. A unit has at most one, which is part of its state. */
export class JobQueue {
  readonly #owner: JobOwner;

  constructor(owner: JobOwner) {
    this.#owner = owner;
  }

  /** Queues a job and those that it pulls in. Throws `CallError` and changes nothing when that is impossible. */
  enqueue(unit: Unit, type: JobType, mode: string): Map<Unit, Job> {
    const { table } = this.#owner;
    const types = new Transaction(table, unit, type, mode).resolve();
    if (mode === "isolate" || mode === "flush")
      for (const other of table.all())
        if (!types.has(other) && !other.settings.IgnoreOnIsolate) this.#remove(other, "canceled");
    return new Map([...types].map(([one, oneType]) => [one, this.#install(one, oneType, mode)]));
  }

  isRunnable(unit: Unit): boolean {
    const { job } = unit.state;
    if (job === undefined || job.runningSinceMs !== undefined) return false;
    return job.ignoresOrder || blockersOf(this.#owner.table, unit, ({ state }) => state.job?.type).length === 0;
  }

  /** Completes the unit's job. A failure also fails the start jobs that depend on it. */
  finish(unit: Unit, result: JobResult): void {
    const { job } = unit.state;
    if (job === undefined) return;
    if (job.type === "restart" && result === "done") {
      job.type = "start";
      delete job.runningSinceMs;
      return;
    }
    this.#remove(unit, result);
    if (result === "done" || job.type === "reload" || job.type === "restart") return;
    const { table } = this.#owner;
    const dependents =
      job.type === "stop"
        ? table.related(unit, "ConflictedBy")
        : table.related(unit, "RequiredBy", "RequisiteOf", "BoundBy");
    for (const other of dependents) {
      const type = other.state.job?.type;
      // Without an order both start at once, so a simple service is up before the other can fail. Its pod may just be slower.
      const isUnderWay =
        other.isBusy && other.settings.Type === "simple" && !table.related(other, "After").includes(unit);
      if ((type === "start" || type === "verify-active") && !isUnderWay) this.finish(other, "dependency");
    }
  }

  /** Completes a running job whose unit has reached a state that decides it. */
  onStateChange(unit: Unit): void {
    const { active, state } = unit;
    const { job } = state;
    if (job?.type === "start" && isUp(active)) return this.finish(unit, "done");
    if (job?.runningSinceMs === undefined) return;
    // The job ends only when the shim has also closed the sockets and removed the runtime directories.
    if (isDown(active) && unit.isBusy && state.isAutoRestarting !== true) return;
    if (job.type === "stop" || job.type === "restart") {
      if (isDown(active)) this.finish(unit, "done");
    } else if (isDown(active)) this.finish(unit, active === "failed" ? "failed" : "done");
    else if (job.type === "reload" && active === "active")
      this.finish(unit, state.reloadResult === "success" ? "done" : "failed");
  }

  #install(unit: Unit, type: JobType, mode: string): Job {
    if (unit.state.job !== undefined && areConflicting(unit.state.job.type, type)) this.#remove(unit, "canceled");
    const isNew = unit.state.job === undefined;
    const job = (unit.state.job ??= {
      id: (this.#owner.state.lastJobId += 1),
      type,
      queuedMs: this.#owner.nowMs,
      ignoresOrder: false,
      isIrreversible: false,
    });
    const merged = mergeTypes(unit, job.type, type);
    // A reload that is under way may have missed the change for which another is requested.
    if (merged !== job.type || (type === "reload" && merged === "reload")) delete job.runningSinceMs;
    job.type = merged;
    job.ignoresOrder ||= mode === "ignore-dependencies";
    job.isIrreversible ||= mode === "replace-irreversibly";
    if (isNew) this.#owner.onJobQueued(unit, job);
    return job;
  }

  #remove(unit: Unit, result: JobResult): void {
    const { job } = unit.state;
    delete unit.state.job;
    if (job !== undefined) this.#owner.onJobFinished(unit, job, result);
  }
}

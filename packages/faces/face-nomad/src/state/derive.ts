// A job's status and summary follow from its other rows, and are committed together with them.
import { own } from "../decode.ts";
import { isParent } from "../job/spec.ts";
import { objectName, scoped } from "../names.ts";
import { type Allocation, type GroupSummary, isLive, isOpen, type Job, newRecord } from "./records.ts";
import type { State } from "./state.ts";
import { jobKey, type Rows, schemas, type TableName, type TableSchema } from "./tables.ts";
import type { Transaction } from "./transaction.ts";

function statusOf(state: State, job: Job): Job["Status"] {
  if (job.Type === "system" || isParent(job)) return job.Stop ? "dead" : "running";
  if (state.by("allocations", "job", jobKey(job)).some(isLive)) return "running";
  return state.by("evaluations", "job", jobKey(job)).some(isOpen) ? "pending" : "dead";
}

export function summarizeGroup(allocations: readonly Allocation[], Queued: number): GroupSummary {
  const count = (status: string): number => allocations.filter(({ ClientStatus }) => ClientStatus === status).length;
  return {
    Queued,
    Complete: count("complete"),
    Failed: count("failed"),
    Running: count("running"),
    Starting: count("pending"),
    Lost: count("lost"),
    Unknown: count("unknown"),
  };
}

/** Brings a job's status, summary and manifest status up to date. */
export function deriveJob(tx: Transaction, key: string): void {
  const job = tx.get("jobs", key);
  if (job === undefined) return;
  const { Status } = tx.patch("jobs", job, { Status: statusOf(tx, job) });
  const allocations = tx.by("allocations", "job", key).filter(({ lineageId }) => lineageId === job.lineageId);
  const queued = tx.by("evaluations", "job", key).find((one) => one.Status === "blocked")?.QueuedAllocations ?? {};
  const byGroup = Map.groupBy(allocations, ({ TaskGroup }) => TaskGroup);
  const groups = job.TaskGroups.map(
    ({ Name }) => [Name, summarizeGroup(byGroup.get(Name) ?? [], own(queued, Name) ?? 0)] as const,
  );
  const children = tx.by("jobs", "parent", key);
  const { pending = [], running = [], dead = [] } = Object.groupBy(children, (child) => child.Status);
  tx.put("summaries", {
    ...(tx.get("summaries", key) ?? newRecord),
    JobID: job.ID,
    Namespace: job.Namespace,
    Summary: Object.fromEntries(groups),
    Children: { Pending: pending.length, Running: running.length, Dead: dead.length },
  });
  const manifest = tx.get("manifests", scoped(job.Namespace, objectName(job.ID)));
  if (manifest !== undefined && manifest.status?.phase !== "refused")
    tx.patch("manifests", manifest, { status: { phase: Status, version: job.Version, type: job.Type } });
}

/** Derives the rows of every job that the transaction touched, then those of their parents. */
export function deriveJobRows(tx: Transaction): void {
  for (const index of ["job", "parent"] as const) {
    const keys = tx
      .operations()
      .flatMap(({ table, row }) => (schemas[table] as TableSchema<Rows[TableName]>).indexes(row)[index] ?? []);
    for (const key of new Set(keys)) deriveJob(tx, key);
  }
}

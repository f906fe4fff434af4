/** Times that a clock in the future has stored would hold up launches, deadlines and garbage collection. They are moved to the present. */
import { isFromFuture } from "@revoada/utils";
import type { Allocation } from "../state/records.ts";
import type { Rows, TableName } from "../state/tables.ts";
import type { Transaction } from "../state/transaction.ts";
import { isoTime, toMs } from "../time.ts";

/** Our own fields end in `Ms`; Nomad's have nanoseconds. */
function redate<Name extends TableName>(
  tx: Transaction,
  table: Name,
  row: Rows[Name] | undefined,
  fields: readonly (keyof Rows[Name] & string)[],
): void {
  if (row === undefined || tx.isFull) return;
  for (const field of fields) {
    const time = row[field];
    const isMs = field.endsWith("Ms");
    if (typeof time === "number" && isFromFuture(isMs ? time : toMs(time), tx.nowMs))
      tx.patch(table, row, { [field]: isMs ? tx.nowMs : tx.nowNs } as Partial<Rows[Name]>);
  }
}

function redateAllocation(tx: Transaction, allocation: Allocation): void {
  redate(tx, "allocations", allocation, ["placedMs", "upSinceMs", "unknownSinceMs", "endedMs", "ModifyTime"]);
  const events = allocation.RescheduleTracker?.Events ?? [];
  if (tx.isFull || !events.some(({ RescheduleTime }) => isFromFuture(toMs(RescheduleTime), tx.nowMs))) return;
  const Events = events.map((event) => ({ ...event, RescheduleTime: Math.min(event.RescheduleTime, tx.nowNs) }));
  tx.patch("allocations", allocation, { RescheduleTracker: { ...allocation.RescheduleTracker, Events } });
}

/** Corrects a job and its records. */
export function redateJob(tx: Transaction, key: string): void {
  redate(tx, "jobs", tx.get("jobs", key), ["SubmitTime"]);
  redate(tx, "activities", tx.get("activities", key), ["launchedMs"]);
  for (const allocation of tx.by("allocations", "job", key)) redateAllocation(tx, allocation);
  for (const evaluation of tx.by("evaluations", "job", key)) {
    const { WaitUntil, ModifyTime } = evaluation;
    if (tx.isFull || !isFromFuture(toMs(ModifyTime), tx.nowMs)) continue;
    const wait = WaitUntil === undefined ? {} : { WaitUntil: moved(tx, WaitUntil, toMs(ModifyTime)) };
    tx.patch("evaluations", evaluation, { ...wait, ModifyTime: tx.nowNs });
  }
  for (const deployment of tx.by("deployments", "job", key)) {
    redate(tx, "deployments", deployment, ["createdNs"]);
    const groups = Object.entries(deployment.TaskGroups).map(([name, group]) => {
      const sinceMs = Date.parse(group.RequireProgressBy ?? "") - toMs(group.ProgressDeadline);
      if (group.RequireProgressBy === null || !isFromFuture(sinceMs, tx.nowMs)) return [name, group] as const;
      return [name, { ...group, RequireProgressBy: moved(tx, group.RequireProgressBy, sinceMs) }] as const;
    });
    if (!tx.isFull) tx.patch("deployments", deployment, { TaskGroups: Object.fromEntries(groups) });
  }
}

/** Corrects all nodes. */
export function redateNodes(tx: Transaction): void {
  for (const node of tx.all("nodes")) {
    redate(tx, "nodes", node, ["returnedMs"]);
    const drain = node.DrainStrategy;
    if (tx.isFull || !drain?.ForceDeadline) continue;
    const sinceMs = Date.parse(drain.ForceDeadline) - toMs(drain.Deadline);
    if (isFromFuture(sinceMs, tx.nowMs))
      tx.patch("nodes", node, { DrainStrategy: { ...drain, ForceDeadline: moved(tx, drain.ForceDeadline, sinceMs) } });
  }
}

/** A deadline that began at `sinceMs`, had it begun now. */
function moved(tx: Transaction, deadline: string, sinceMs: number): string {
  return isoTime(tx.nowMs + Date.parse(deadline) - sinceMs);
}

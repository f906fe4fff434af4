import { findGroup, isSystem } from "../job/spec.ts";
import { type Allocation, type ClientNode, hasEnded, isLive } from "../state/records.ts";
import { ownerKey } from "../state/tables.ts";
import type { Transaction } from "../state/transaction.ts";
import { isoTime } from "../time.ts";
import { evaluate } from "./jobs.ts";
import { addNodeEvent } from "./nodes.ts";

const isSystemAllocation = ({ JobType }: Allocation): boolean => isSystem({ Type: JobType });
const isStaying = (allocation: Allocation): boolean =>
  isLive(allocation) && allocation.DesiredTransition.Migrate !== true;

/** True if the group can spare the allocation: fewer than `migrate.max_parallel` of its allocations are unavailable. */
function canSpare(tx: Transaction, allocation: Allocation): boolean {
  const group = findGroup(tx.get("jobs", ownerKey(allocation)), allocation.TaskGroup);
  if (!group?.Migrate) return false;
  const settled = tx
    .by("allocations", "job", ownerKey(allocation))
    .filter(
      (one) => one.TaskGroup === group.Name && isStaying(one) && typeof one.DeploymentStatus?.Healthy === "boolean",
    )
    .filter(({ ClientStatus }) => ClientStatus !== "unknown");
  return group.Count - settled.length < group.Migrate.MaxParallel;
}

export function endDrain(tx: Transaction, node: ClientNode, Status: "complete" | "canceled"): void {
  tx.patch("nodes", node, {
    DrainStrategy: null,
    LastDrain: node.LastDrain && { ...node.LastDrain, Status, UpdatedAt: isoTime(tx.nowMs) },
  });
  addNodeEvent(tx, node, "Drain", Status === "complete" ? "Node drain complete" : "Node drain disabled");
}

/** Migrates services at their own pace, lets batch jobs finish until the deadline, and stops system jobs last. */
function drainNode(
  tx: Transaction,
  node: ClientNode,
  { ForceDeadline, IgnoreSystemJobs }: NonNullable<ClientNode["DrainStrategy"]>,
): void {
  const remaining = tx.by("allocations", "node", node.ID).filter((one) => !hasEnded(one));
  const isFinal =
    remaining.every(isSystemAllocation) || (ForceDeadline !== null && tx.isDue(Date.parse(ForceDeadline)));
  for (const allocation of remaining.filter(isStaying)) {
    if (tx.isFull) return;
    if (isFinal ? IgnoreSystemJobs && isSystemAllocation(allocation) : !canSpare(tx, allocation)) continue;
    tx.patch("allocations", allocation, { DesiredTransition: { Migrate: true } });
    const job = tx.get("jobs", ownerKey(allocation));
    if (job !== undefined) evaluate(tx, job, "node-drain");
  }
  if (isFinal) endDrain(tx, node, "complete");
}

export function drainNodes(tx: Transaction): void {
  for (const node of tx.all("nodes"))
    if (node.DrainStrategy !== null && !tx.isFull) drainNode(tx, tx.pin("nodes", node.ID) ?? node, node.DrainStrategy);
}

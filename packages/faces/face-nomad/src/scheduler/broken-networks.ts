import { hasLastingNetworkFault, networkTaint } from "@revoada/workload/internal/objects";
import { findGroup } from "../job/spec.ts";
import { type Allocation, isLive } from "../state/records.ts";
import { ownerKey } from "../state/tables.ts";
import type { Transaction } from "../state/transaction.ts";
import { evaluate } from "./jobs.ts";
import { findPlacement } from "./placement.ts";
import { usesHostNetwork } from "./pods.ts";

/** Batch work would be lost, and so would a sticky disk. */
function mayMove(tx: Transaction, allocation: Allocation): boolean {
  const job = tx.get("jobs", ownerKey(allocation));
  const group = findGroup(job, allocation.TaskGroup);
  if (job?.Type !== "service" || group === undefined || group.EphemeralDisk.Sticky) return false;
  if (usesHostNetwork(group)) return false;
  return findPlacement(tx, { job, group, slot: allocation.slot, previous: allocation }).chosen !== undefined;
}

/** Migrates services away from nodes whose pod network keeps failing. One at a time, so that each finds the room that it was shown. */
export function leaveBrokenNetworks(tx: Transaction): void {
  for (const node of tx.all("nodes")) {
    const source = node.taints.includes(networkTaint.key) ? tx.get("kubeNodes", node.Name) : undefined;
    if (source === undefined || !hasLastingNetworkFault(source) || tx.isFull) continue;
    const live = tx.by("allocations", "node", node.ID).filter(isLive);
    if (live.some(({ DesiredTransition }) => DesiredTransition.Migrate === true)) continue;
    const allocation = live.find((one) => mayMove(tx, one));
    const job = allocation && tx.get("jobs", ownerKey(allocation));
    if (allocation === undefined || job === undefined) continue;
    tx.patch("allocations", allocation, { DesiredTransition: { Migrate: true } });
    evaluate(tx, job, "node-update");
  }
}

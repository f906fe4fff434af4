// What becomes of an allocation whose node is lost. Its pod tolerates the loss, so the decision is made here.
import { conditionOf, ifGone } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { disconnectOf } from "../job/disconnect.ts";
import { isBatch } from "../job/spec.ts";
import { scoped } from "../names.ts";
import { type Allocation, clientDescriptions, hasEnded, stopReasons } from "../state/records.ts";
import { groupOf, type State } from "../state/state.ts";
import type { Transaction } from "../state/transaction.ts";
import { lostAtMs } from "./lost-after.ts";
import { isSingleton, podOf } from "./pods.ts";
import { hasAttemptsLeft } from "./reschedule.ts";

/** True from when the cluster gives up on the pod's node until its agent reports again. */
export function isUnreported(pod: Pod | undefined): boolean {
  const reason = conditionOf(pod?.status?.conditions, "Ready")?.reason;
  return reason === "NodeLost" || reason === "WaitingForSessionEnd";
}

/** True for an allocation that may still run on a lost node. */
export function isCutOff(state: State, allocation: Allocation): boolean {
  if (hasEnded(allocation) || state.get("nodes", allocation.NodeID)?.silence !== "lost") return false;
  return allocation.ClientStatus === "unknown" || isUnreported(podOf(state, allocation));
}

/** True if the allocation's own node stops it. The cluster then deletes the pod, once it cannot run any more. */
export function stopsOnClient(state: State, allocation: Allocation): boolean {
  return isSingleton(groupOf(state, allocation));
}

/** True for a batch allocation without reschedule attempts. */
export function mustNotRunAgain(tx: Transaction, allocation: Allocation): boolean {
  return (
    isBatch({ Type: allocation.JobType }) &&
    !hasAttemptsLeft(groupOf(tx, allocation)?.ReschedulePolicy, allocation, tx.nowMs)
  );
}

/** True if another allocation may start while this one is cut off. */
export function mayReplace(tx: Transaction, allocation: Allocation): boolean {
  return (
    disconnectOf(groupOf(tx, allocation)).Replace && !stopsOnClient(tx, allocation) && !mustNotRunAgain(tx, allocation)
  );
}

/** True if neither a deadline nor a replacement ends the wait for the allocation's node. */
function waitsForOperator(tx: Transaction, allocation: Allocation): boolean {
  const group = groupOf(tx, allocation);
  if (group?.PreventRescheduleOnLost === true) return true;
  return lostAtMs(tx, allocation) === undefined && (!disconnectOf(group).Replace || mustNotRunAgain(tx, allocation));
}

export function markUnknown(tx: Transaction, allocation: Allocation): Allocation {
  const remedy = waitsForOperator(tx, allocation) ? `. ${ifGone(allocation.NodeName)}` : "";
  return tx.patch("allocations", allocation, {
    ClientStatus: "unknown",
    ClientDescription: clientDescriptions.unknown + remedy,
    unknownSinceMs: allocation.unknownSinceMs ?? tx.nowMs,
  });
}

/** Withdraws the announcement that an unknown allocation will be rescheduled. */
export function cancelFollowup(tx: Transaction, allocation: Allocation): void {
  const evaluation = tx.get("evaluations", allocation.FollowupEvalID);
  if (evaluation?.Status === "pending")
    tx.patch("evaluations", evaluation, { Status: "canceled", StatusDescription: "alloc is no longer unknown" });
  tx.patch("allocations", allocation, { FollowupEvalID: "" });
}

/** Gives an allocation up; its node stops it if it returns. With `keepsSlot`, no other takes its place. */
export function markLost(tx: Transaction, allocation: Allocation, keepsSlot = false): void {
  if (podOf(tx, allocation) !== undefined) tx.delete("pods", scoped(allocation.Namespace, allocation.podName));
  cancelFollowup(tx, allocation);
  tx.patch("allocations", allocation, {
    ClientStatus: "lost",
    ClientDescription: clientDescriptions.lost,
    endedMs: tx.nowMs,
    ...(keepsSlot ? {} : { DesiredStatus: "stop" }),
    DesiredDescription: allocation.DesiredDescription || stopReasons.lost,
  });
}

/** Of the allocations that a plan has left on lost nodes, those that are still wanted become unknown and the others lost. */
export function markCutOff(tx: Transaction, key: string): void {
  for (const allocation of tx.by("allocations", "job", key)) {
    if (tx.isFull || !isCutOff(tx, allocation)) continue;
    if (allocation.DesiredStatus === "stop" && !stopsOnClient(tx, allocation)) markLost(tx, allocation);
    else markUnknown(tx, allocation);
  }
}

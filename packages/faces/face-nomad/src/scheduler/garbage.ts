import { isBatch } from "../job/spec.ts";
import { scoped } from "../names.ts";
import { type Allocation, hasEnded, isActive, isOpen, type Job } from "../state/records.ts";
import type { Transaction } from "../state/transaction.ts";
import { hour, toMs } from "../time.ts";
import { deleteJob, versionsOf } from "./jobs.ts";
import { holdsSlot } from "./replicated.ts";

const recordLifetime = hour;
const jobLifetime = 4 * hour;

/** Deletes the pod of an allocation that has ended, and with it its logs and files. */
export function deletePod(tx: Transaction, allocation: Allocation): void {
  tx.delete("pods", scoped(allocation.Namespace, allocation.podName));
}

/** True if the scheduler would decide differently without this ended allocation. */
function isNeeded(allocation: Allocation, job: Job | undefined): boolean {
  return job?.Stop === false && holdsSlot(allocation, job);
}

/** Deletes a job's finished records once they are old enough, or all of them if `isForced`. */
export function collectGarbage(tx: Transaction, key: string, isForced = false): void {
  const isOld = (sinceNs: number, lifetime = recordLifetime): boolean =>
    !tx.isFull && (isForced || tx.isDue(toMs(sinceNs + lifetime)));
  const allocations = tx.by("allocations", "job", key);
  const current = tx.pin("jobs", key);
  if (current?.Status === "dead" && (current.Stop || isBatch(current)) && allocations.every(hasEnded)) {
    const endedNs = allocations.reduce((latest, { ModifyTime }) => Math.max(latest, ModifyTime), current.SubmitTime);
    if (isOld(endedNs, jobLifetime)) deleteJob(tx, current);
  }
  const job = tx.get("jobs", key);
  for (const allocation of allocations) {
    if (!hasEnded(allocation) || isNeeded(allocation, job) || !isOld(allocation.ModifyTime)) continue;
    deletePod(tx, allocation);
    tx.delete("allocations", allocation.ID);
  }
  const referenced = new Set(
    tx
      .by("allocations", "job", key)
      .flatMap(({ EvalID, DeploymentID, versionId }) => [EvalID, DeploymentID, versionId]),
  );
  for (const one of tx.by("evaluations", "job", key))
    if (!isOpen(one) && !referenced.has(one.ID) && isOld(one.ModifyTime)) tx.delete("evaluations", one.ID);
  for (const one of tx.by("deployments", "job", key))
    if (!isActive(one) && one.versionId !== job?.versionId && !referenced.has(one.ID) && isOld(one.createdNs))
      tx.delete("deployments", one.ID);
  for (const { versionId } of job === undefined ? [] : versionsOf(tx, job)) referenced.add(versionId);
  for (const { versionId } of tx.by("versions", "job", key)) {
    if (referenced.has(versionId) || tx.isFull) continue;
    tx.delete("versions", versionId);
    tx.delete("submissions", versionId);
  }
}

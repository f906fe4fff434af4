// Scheduling is level-triggered: it compares a job with its allocations whenever either changes. Evaluations record the outcome.
import { findGroup, isParent, isSystem } from "../job/spec.ts";
import { schedulerConfig } from "../state/defaults.ts";
import { type Evaluation, isLive, isOpen, type Job, stopReasons } from "../state/records.ts";
import type { Transaction } from "../state/transaction.ts";
import { countDeployment, currentDeployment, settleDeployments } from "./deployments.ts";
import { markCutOff } from "./disconnect.ts";
import { evaluate, newEvaluation } from "./jobs.ts";
import { Plan } from "./plan.ts";
import { ReplicatedGroup } from "./replicated.ts";
import { reconcileSystemGroup } from "./system.ts";

/** Stops, updates and places the allocations of a job. `nomad job plan` runs this on a transaction that it discards. */
export function planJob(tx: Transaction, key: string, evalId: string): Plan {
  const plan = new Plan(tx, evalId);
  const job = tx.pin("jobs", key);
  for (const allocation of tx.by("allocations", "job", key).filter(isLive))
    if (
      job?.Stop === true ||
      findGroup(job, allocation.TaskGroup) === undefined ||
      allocation.lineageId !== job?.lineageId
    )
      plan.stop(allocation, stopReasons.unneeded);
  if (job === undefined || job.Stop) return plan;
  for (const group of job.TaskGroups) {
    if (isSystem(job)) reconcileSystemGroup(plan, job, group);
    else new ReplicatedGroup(plan, job, group).reconcile();
  }
  return plan;
}

/** The trigger of an evaluation that nobody asked for. */
function impliedTrigger(tx: Transaction, job: Job): string {
  return currentDeployment(tx, job)?.Status === "running" ? "deployment-watcher" : "node-update";
}

export function blockedFields(PreviousEval: string): Partial<Evaluation> {
  return { Status: "blocked", StatusDescription: "created to place remaining allocations", PreviousEval };
}

/** Completes the evaluations of a plan. What could not be placed is left to a blocked evaluation. */
function complete({ tx, failures, evalId }: Plan, job: Job | undefined, evaluations: readonly Evaluation[]): void {
  const QueuedAllocations = Object.fromEntries(
    (job?.TaskGroups ?? []).map(({ Name }) => [Name, (failures.get(Name)?.CoalescedFailures ?? -1) + 1]),
  );
  const outcome = { QueuedAllocations, FailedTGAllocs: failures.size === 0 ? null : Object.fromEntries(failures) };
  const BlockedEval =
    job === undefined || failures.size === 0
      ? ""
      : evaluate(tx, job, "queued-allocs", {
          ...outcome,
          ...blockedFields(evalId),
        });
  const DeploymentID = (job && currentDeployment(tx, job)?.ID) ?? "";
  for (const evaluation of evaluations)
    tx.patch("evaluations", evaluation, {
      ...outcome,
      Status: "complete",
      StatusDescription: "",
      BlockedEval,
      DeploymentID: evaluation.DeploymentID || DeploymentID,
      SnapshotIndex: tx.revision,
    });
}

export function scheduleJob(tx: Transaction, key: string): void {
  if (schedulerConfig(tx).PauseEvalBroker) return;
  const job = tx.get("jobs", key);
  const open = tx
    .by("evaluations", "job", key)
    .filter(isOpen)
    .sort((a, b) => b.CreateIndex - a.CreateIndex);
  const blocked = open.find(({ Status }) => Status === "blocked");
  const pending = open.filter(
    ({ Status, WaitUntil }) =>
      Status === "pending" && (WaitUntil === undefined || job?.Stop !== false || tx.isDue(Date.parse(WaitUntil))),
  );
  const evaluation = pending[0] ?? blocked ?? (job && newEvaluation(tx, job, impliedTrigger(tx, job)));
  const plan = job !== undefined && isParent(job) ? new Plan(tx, "") : planJob(tx, key, evaluation?.ID ?? "");
  markCutOff(tx, key);
  const isPartial = tx.isFull;
  if (!isPartial) settleDeployments(tx, key);
  countDeployment(tx, key);
  const hasChanges = tx.writeCount > 0;
  const isBlocked = plan.failures.size > 0;
  if (evaluation === undefined || (!hasChanges && pending.length === 0 && isBlocked === (blocked !== undefined)))
    return;
  if (!hasChanges) tx.eventType = "EvaluationUpdated";
  tx.put("evaluations", evaluation);
  if (isPartial) return;
  if (blocked !== undefined)
    tx.patch("evaluations", blocked, {
      Status: "canceled",
      StatusDescription: "canceled after more recent eval was processed",
    });
  complete(plan, job, [evaluation, ...pending.slice(1, tx.maxWrites)]);
}

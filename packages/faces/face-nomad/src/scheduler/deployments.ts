import { isDeepStrictEqual } from "node:util";
import { mapValues, own } from "../decode.ts";
import { errorList, fail, quote } from "../errors.ts";
import {
  type Allocation,
  type Deployment,
  type DeploymentGroup,
  isActive,
  isLive,
  isSuperseded,
  type Job,
  newRecord,
} from "../state/records.ts";
import type { State } from "../state/state.ts";
import { jobKey, ownerKey } from "../state/tables.ts";
import type { Transaction } from "../state/transaction.ts";
import { isoTime, toMs } from "../time.ts";
import { addVersion, evaluate, markStable, specOf, versionsOf } from "./jobs.ts";
import { hasAttemptsLeft } from "./reschedule.ts";

export const unhealthyDescription = "Failed due to unhealthy allocations";

/** The deployment of a job's current version. */
export function currentDeployment(state: State, job: Job): Deployment | undefined {
  return state.by("deployments", "job", jobKey(job)).find(({ versionId }) => versionId === job.versionId);
}

export function deploymentAllocations(state: State, deployment: Deployment, group?: string): readonly Allocation[] {
  return state
    .by("allocations", "job", ownerKey(deployment))
    .filter((one) => one.DeploymentID === deployment.ID && (group ?? one.TaskGroup) === one.TaskGroup);
}

export function awaitsPromotion({ DesiredCanaries, Promoted }: DeploymentGroup): boolean {
  return DesiredCanaries > 0 && !Promoted;
}

function runningDescription(groups: Deployment["TaskGroups"]): string {
  const waiting = Object.values(groups).filter(awaitsPromotion);
  if (waiting.length === 0) return "Deployment is running";
  return waiting.every(({ AutoPromote }) => AutoPromote)
    ? "Deployment is running pending automatic promotion"
    : "Deployment is running but requires manual promotion";
}

function withNewDeadline(tx: Transaction, group: DeploymentGroup): DeploymentGroup {
  return {
    ...group,
    RequireProgressBy: group.ProgressDeadline === 0 ? null : isoTime(tx.nowMs + toMs(group.ProgressDeadline)),
  };
}

/** Adds a group to the deployment of the job's current version, which is created if necessary. */
export function joinDeployment(
  tx: Transaction,
  job: Job,
  name: string,
  goal: Pick<DeploymentGroup, "AutoRevert" | "AutoPromote" | "ProgressDeadline" | "DesiredTotal" | "DesiredCanaries">,
): Deployment {
  const current = currentDeployment(tx, job);
  const group = {
    ...goal,
    Promoted: false,
    PlacedCanaries: [],
    PlacedAllocs: 0,
    HealthyAllocs: 0,
    UnhealthyAllocs: 0,
    RequireProgressBy: null,
  };
  const TaskGroups = { ...current?.TaskGroups, [name]: group };
  return tx.put("deployments", {
    ID: tx.uuid(),
    Namespace: job.Namespace,
    JobID: job.ID,
    JobVersion: job.Version,
    JobModifyIndex: job.ModifyIndex,
    JobSpecModifyIndex: job.JobModifyIndex,
    JobCreateIndex: job.CreateIndex,
    IsMultiregion: false,
    EvalPriority: job.Priority,
    Status: "running",
    createdNs: tx.nowNs,
    versionId: job.versionId,
    lineageId: job.lineageId,
    ...newRecord,
    ...current,
    TaskGroups,
    StatusDescription: runningDescription(TaskGroups),
  });
}

/** Recounts a job's active deployment. The first placement and each healthy allocation restart the progress deadline. */
export function countDeployment(tx: Transaction, key: string): void {
  for (const deployment of tx.by("deployments", "job", key).filter(isActive)) {
    const TaskGroups = mapValues(deployment.TaskGroups, (before, name) => {
      const placed = deploymentAllocations(tx, deployment, name);
      const count = (health: boolean): number =>
        placed.filter(({ DeploymentStatus }) => DeploymentStatus?.Healthy === health).length;
      const canaries = placed.filter(({ DeploymentStatus }) => DeploymentStatus?.Canary).map(({ ID }) => ID);
      const group = {
        ...before,
        PlacedAllocs: placed.length,
        HealthyAllocs: count(true),
        UnhealthyAllocs: count(false),
        PlacedCanaries: [...new Set([...before.PlacedCanaries, ...canaries])],
      };
      return group.HealthyAllocs > before.HealthyAllocs || (before.PlacedAllocs === 0 && placed.length > 0)
        ? withNewDeadline(tx, group)
        : group;
    });
    tx.patch("deployments", deployment, { TaskGroups });
  }
}

function healthyCount(state: State, deployment: Deployment, group: string): number {
  return deploymentAllocations(state, deployment, group).filter(
    (one) => isLive(one) && !isSuperseded(one) && one.DeploymentStatus?.Healthy,
  ).length;
}

/** The groups that lack healthy allocations for their current step: the canaries, or all of them. */
function laggingGroups(state: State, deployment: Deployment): readonly DeploymentGroup[] {
  return Object.entries(deployment.TaskGroups)
    .filter(
      ([name, group]) =>
        healthyCount(state, deployment, name) < (awaitsPromotion(group) ? group.DesiredCanaries : group.DesiredTotal),
    )
    .map(([, group]) => group);
}

/** Cancels the deployments of other versions, and completes the current one once all its allocations are healthy. */
export function settleDeployments(tx: Transaction, key: string): void {
  const job = tx.get("jobs", key);
  for (const deployment of tx.by("deployments", "job", key).filter(isActive)) {
    if (job === undefined || job.versionId !== deployment.versionId) {
      const StatusDescription =
        job === undefined || job.Stop ? "Cancelled because job is stopped" : "Cancelled due to newer version of job";
      tx.patch("deployments", deployment, { Status: "cancelled", StatusDescription });
    } else if (
      laggingGroups(tx, deployment).length === 0 &&
      !Object.values(deployment.TaskGroups).some(awaitsPromotion)
    ) {
      tx.patch("deployments", deployment, {
        Status: "successful",
        StatusDescription: "Deployment completed successfully",
      });
      markStable(tx, job, true);
    }
  }
}

/** Creates the evaluation that follows a change of a deployment, and returns its id. */
export function evaluateDeployment(tx: Transaction, deployment: Deployment): string {
  const job = tx.get("jobs", ownerKey(deployment));
  return job === undefined ? "" : evaluate(tx, job, "deployment-watcher", { DeploymentID: deployment.ID });
}

export function setPaused(tx: Transaction, deployment: Deployment, isPaused: boolean): void {
  const TaskGroups = mapValues(deployment.TaskGroups, (group) => withNewDeadline(tx, group));
  tx.patch(
    "deployments",
    deployment,
    isPaused
      ? { Status: "paused", StatusDescription: "Deployment is paused" }
      : { Status: "running", StatusDescription: "Deployment is running", TaskGroups },
  );
}

/** Promotes the canaries of the named groups. Throws unless all of them are healthy. */
export function promote(tx: Transaction, deployment: Deployment, names: readonly string[]): void {
  const groups = Object.entries(deployment.TaskGroups).filter(
    ([name, group]) => names.includes(name) && awaitsPromotion(group),
  );
  const errors = groups.flatMap(([name, { DesiredCanaries }]) => {
    const healthy = healthyCount(tx, deployment, name);
    return healthy < DesiredCanaries
      ? [`Task group ${quote(name)} has ${healthy}/${DesiredCanaries} healthy allocations`]
      : [];
  });
  if (errors.length > 0) fail(500, errorList(errors));
  for (const allocation of groups.flatMap(([name]) => deploymentAllocations(tx, deployment, name)))
    if (allocation.DeploymentStatus !== null && isLive(allocation))
      tx.patch("allocations", allocation, { DeploymentStatus: { ...allocation.DeploymentStatus, Canary: false } });
  const TaskGroups = mapValues(deployment.TaskGroups, (group, name) =>
    names.includes(name) ? withNewDeadline(tx, { ...group, Promoted: true }) : group,
  );
  tx.patch("deployments", deployment, {
    TaskGroups,
    ...(deployment.Status === "running" ? { StatusDescription: runningDescription(TaskGroups) } : {}),
  });
  tx.eventType = "DeploymentPromotion";
}

/** Fails a deployment. If one of the groups at fault has `auto_revert`, reverts to the last stable version and returns its number. */
export function failDeployment(
  tx: Transaction,
  deployment: Deployment,
  reason: string,
  atFault: readonly DeploymentGroup[],
): number | null {
  const finish = (detail: string): null => {
    tx.patch("deployments", deployment, { Status: "failed", StatusDescription: reason + detail });
    return null;
  };
  const job = tx.get("jobs", ownerKey(deployment));
  if (job?.versionId !== deployment.versionId || !atFault.some(({ AutoRevert }) => AutoRevert)) return finish("");
  const stable = versionsOf(tx, job).find(({ Stable, Stop }) => Stable && !Stop);
  if (stable === undefined) return finish(" - no stable job version to auto revert to");
  if (isDeepStrictEqual(specOf(stable), specOf(job)))
    return finish(` - not rolling back to stable job version ${stable.Version} as current job has same specification`);
  finish(` - rolling back to job version ${stable.Version}`);
  markStable(tx, addVersion(tx, specOf(stable)), true);
  return stable.Version;
}

/** The groups with an unhealthy allocation and no progress deadline to wait for, or no attempts left to reschedule it. */
function hopelessGroups(tx: Transaction, job: Job, deployment: Deployment): readonly DeploymentGroup[] {
  return job.TaskGroups.flatMap(({ Name, ReschedulePolicy }) => {
    const group = own(deployment.TaskGroups, Name);
    const unhealthy = deploymentAllocations(tx, deployment, Name).filter(
      (one) => one.DeploymentStatus?.Healthy === false,
    );
    return group &&
      unhealthy.some((one) => group.ProgressDeadline === 0 || !hasAttemptsLeft(ReschedulePolicy, one, tx.nowMs))
      ? [group]
      : [];
  });
}

/** The deadline waits for a restarting node of the job, and starts again when one returns: it could not report progress. */
function isLate(tx: Transaction, key: string, { RequireProgressBy, ProgressDeadline }: DeploymentGroup): boolean {
  if (RequireProgressBy === null || !tx.isDue(Date.parse(RequireProgressBy))) return false;
  return tx
    .by("allocations", "job", key)
    .filter(isLive)
    .flatMap(({ NodeID }) => tx.get("nodes", NodeID) ?? [])
    .every(
      ({ silence, returnedMs = -Infinity }) =>
        silence !== "restarting" && tx.isDue(returnedMs + toMs(ProgressDeadline)),
    );
}

/** Fails a running deployment that makes no progress, and promotes one that is set to do so by itself. */
export function watchDeployment(tx: Transaction, key: string): void {
  const job = tx.pin("jobs", key);
  const deployment = job && currentDeployment(tx, job);
  if (job === undefined || deployment?.Status !== "running") return;
  const lagging = laggingGroups(tx, deployment);
  const unhealthy = hopelessGroups(tx, job, deployment);
  const late = lagging.filter((group) => isLate(tx, key, group));
  const waiting = Object.values(deployment.TaskGroups).filter(awaitsPromotion);
  if (unhealthy.length > 0) failDeployment(tx, deployment, unhealthyDescription, unhealthy);
  else if (late.length > 0) failDeployment(tx, deployment, "Failed due to progress deadline", late);
  else if (waiting.length > 0 && waiting.every((group) => group.AutoPromote && !lagging.includes(group)))
    promote(tx, deployment, Object.keys(deployment.TaskGroups));
  else return;
  evaluateDeployment(tx, deployment);
}

// Follows the pods of a job: the status, health and service registrations of its allocations.
import { hasAdmissionGate } from "@revoada/workload/internal/controller";
import { recordImages } from "./images.ts";
import { type Fields, own } from "../decode.ts";
import { taskVariables } from "./environment.ts";
import { disconnectOf } from "../job/disconnect.ts";
import { findGroup, interpolator } from "../job/spec.ts";
import type { MigrateStrategy, Service, Task, TaskGroup } from "../job/types.ts";
import { ensureToleration } from "../migrations/tolerations.ts";
import {
  type Allocation,
  clientDescriptions,
  hasEnded,
  isActive,
  isLive,
  isSuperseded,
  type Job,
  newRecord,
  type ServiceRegistration,
  type TaskState,
} from "../state/records.ts";
import { groupOf } from "../state/state.ts";
import { objectKey } from "../state/tables.ts";
import type { Transaction } from "../state/transaction.ts";
import { isoTime, toMs } from "../time.ts";
import { showRefusal } from "./admission.ts";
import { countDeployment } from "./deployments.ts";
import { cancelFollowup, isUnreported, markLost, markUnknown, mustNotRunAgain, stopsOnClient } from "./disconnect.ts";
import { evaluate } from "./jobs.ts";
import { lostAtMs } from "./lost-after.ts";
import { clientStatusOf, innerPort, podOf, type Report, reportOf } from "./pods.ts";
import { hasAttemptsLeft } from "./reschedule.ts";

function isUp(group: TaskGroup, strategy: MigrateStrategy, { tasks, checksPass }: Report): boolean {
  const isTaskUp = ({ Name, Lifecycle }: Task): boolean => {
    const state = own(tasks, Name);
    if (Lifecycle?.Hook === "poststop" || state?.State === "running") return true;
    return Lifecycle?.Sidecar === false && state?.State === "dead" && !state.Failed;
  };
  return group.Tasks.every(isTaskUp) && (checksPass || strategy.HealthCheck !== "checks");
}

function restartsOf(tasks: Fields<TaskState> | null): number {
  return Object.values(tasks ?? {}).reduce((sum, { Restarts }) => sum + Restarts, 0);
}

export function setHealth(tx: Transaction, allocation: Allocation, Healthy: boolean): void {
  const Canary = allocation.DeploymentStatus?.Canary ?? false;
  tx.patch("allocations", allocation, {
    DeploymentStatus: { Healthy, Canary, Timestamp: isoTime(tx.nowMs), ModifyIndex: tx.revision },
  });
}

/** Decides once whether an allocation is healthy: by `update` within a deployment, else by `migrate`. */
function judgeHealth(tx: Transaction, before: Allocation, group: TaskGroup, report: Report | undefined): void {
  const strategy = before.DeploymentID === "" ? group.Migrate : group.Update;
  if (strategy === null || before.DesiredStatus === "stop") return;
  const hasFailed = Object.values(report?.tasks ?? {}).some(({ Failed }) => Failed);
  if (typeof before.DeploymentStatus?.Healthy === "boolean") {
    const deployment = tx.get("deployments", before.DeploymentID);
    if (hasFailed && before.DeploymentStatus.Healthy && deployment !== undefined && isActive(deployment))
      setHealth(tx, before, false);
    return;
  }
  if (strategy.HealthCheck === "manual") return hasFailed ? setHealth(tx, before, false) : undefined;
  let upSinceMs: number | null = null;
  if (report !== undefined && isUp(group, strategy, report))
    upSinceMs = restartsOf(report.tasks) === restartsOf(before.TaskStates) ? (before.upSinceMs ?? tx.nowMs) : tx.nowMs;
  tx.patch("allocations", before, { upSinceMs });
  const sinceMs = Math.max(before.placedMs, tx.get("nodes", before.NodeID)?.returnedMs ?? 0);
  if (upSinceMs !== null && tx.isDue(upSinceMs + toMs(strategy.MinHealthyTime))) setHealth(tx, before, true);
  else if (hasFailed || tx.isDue(sinceMs + toMs(strategy.HealthyDeadline))) setHealth(tx, before, false);
}

/** The agent removes a pod after it has stopped it. The cluster deletes those of a removed node, and those that their node must have stopped. */
function observeMissingPod(tx: Transaction, allocation: Allocation): string | undefined {
  const node = tx.get("nodes", allocation.NodeID);
  const isWanted = allocation.DesiredStatus === "run" && allocation.DesiredTransition.Migrate !== true;
  const wasCutOff = node?.Status !== "ready" || Boolean(node.silence) || allocation.ClientStatus === "unknown";
  if (allocation.DesiredStatus === "stop" && !wasCutOff) {
    tx.patch("allocations", allocation, {
      ClientStatus: "complete",
      ClientDescription: clientDescriptions.complete,
      endedMs: tx.nowMs,
    });
    return undefined;
  }
  if (isWanted && node?.silence && stopsOnClient(tx, allocation) && !disconnectOf(groupOf(tx, allocation)).Replace) {
    markUnknown(tx, allocation);
    return undefined;
  }
  markLost(tx, allocation, isWanted && !isSuperseded(allocation) && mustNotRunAgain(tx, allocation));
  return "node-update";
}

/** An unknown allocation is lost when its `lost_after` ends. Only `prevent_reschedule_on_lost` outlasts that, as in Nomad. */
function awaitReturn(tx: Transaction, allocation: Allocation): string | undefined {
  if (groupOf(tx, allocation)?.PreventRescheduleOnLost === true || !tx.isDue(lostAtMs(tx, allocation) ?? Infinity))
    return undefined;
  markLost(tx, allocation, !isSuperseded(allocation) && mustNotRunAgain(tx, allocation));
  return "max-disconnect-timeout";
}

/** Returns the trigger of the evaluation that the change calls for, if any. */
function observe(tx: Transaction, allocation: Allocation): string | undefined {
  const pod = podOf(tx, allocation);
  if (pod === undefined) return observeMissingPod(tx, allocation);
  recordImages(tx, allocation, pod);
  if (
    pod.metadata.deletionTimestamp !== undefined &&
    isLive(allocation) &&
    allocation.DesiredTransition.Migrate !== true
  ) {
    tx.patch("allocations", allocation, { DesiredTransition: { Migrate: true } });
    return "alloc-stop";
  }
  if (hasAdmissionGate(pod) && allocation.DesiredStatus === "stop") {
    // No agent has seen the pod, so none would end it.
    tx.delete("pods", objectKey(pod));
    return observeMissingPod(tx, allocation);
  }
  const report = reportOf(pod);
  const group = groupOf(tx, allocation);
  showRefusal(tx, allocation, pod);
  ensureToleration(tx, pod, group);
  const status = report === undefined ? "pending" : clientStatusOf(report.tasks);
  const wasUnknown = allocation.ClientStatus === "unknown";
  const isStale =
    !hasEnded({ ClientStatus: status }) && (isUnreported(pod) || Boolean(tx.get("nodes", allocation.NodeID)?.silence));
  if (isStale && wasUnknown) return awaitReturn(tx, allocation);
  if (group !== undefined && !isStale) judgeHealth(tx, allocation, group, report);
  if (report === undefined && !wasUnknown) return undefined;
  tx.patch("allocations", allocation, {
    TaskStates: report?.tasks ?? null,
    ClientStatus: status,
    ClientDescription: clientDescriptions[status],
    endedMs: hasEnded({ ClientStatus: status }) ? tx.nowMs : null,
  });
  if (wasUnknown) {
    cancelFollowup(tx, tx.patch("allocations", allocation, { unknownSinceMs: null }));
    return "reconnect";
  }
  return status === "failed" && isLive(allocation) && hasAttemptsLeft(group?.ReschedulePolicy, allocation, tx.nowMs)
    ? "alloc-failure"
    : undefined;
}

function registrationsOf(
  tx: Transaction,
  allocation: Allocation,
  job: Job | undefined,
): readonly ServiceRegistration[] {
  const group = findGroup(job, allocation.TaskGroup);
  const node = tx.get("nodes", allocation.NodeID);
  if (job === undefined || group === undefined || node === undefined || allocation.ClientStatus !== "running")
    return [];
  const expanders = new Map<Task | undefined, (text: string) => string>();
  const expanderOf = (task?: Task): ((text: string) => string) => {
    const expand = expanders.get(task) ?? interpolator(taskVariables({ job, group, allocation, node }, task));
    expanders.set(task, expand);
    return expand;
  };
  const registration = (service: Service, task?: Task): ServiceRegistration => {
    const expand = expanderOf(task);
    const name = expand(service.Name);
    const port = allocation.ports.find(({ Label }) => Label === service.PortLabel);
    const podAddress = ["alloc", "driver"].includes(service.AddressMode)
      ? podOf(tx, allocation)?.status?.podIP
      : undefined;
    const tags =
      allocation.DeploymentStatus?.Canary === true && service.CanaryTags.length > 0 ? service.CanaryTags : service.Tags;
    const ID = `_nomad-task-${allocation.ID}-${task?.Name ?? `group-${group.Name}`}-${name}-${service.PortLabel}`;
    return {
      ...(tx.get("services", ID) ?? newRecord),
      ID,
      ServiceName: name,
      Namespace: job.Namespace,
      JobID: job.ID,
      AllocID: allocation.ID,
      NodeID: node.ID,
      Datacenter: node.Datacenter,
      Tags: tags.map(expand),
      Address: expand(service.Address) || podAddress || node.address,
      Port: (port && (podAddress === undefined ? port.Value : innerPort(group, port))) ?? Number(service.PortLabel),
    };
  };
  const running = group.Tasks.filter(({ Name }) => allocation.TaskStates?.[Name]?.State === "running");
  const all = [
    ...group.Services.map((service) => registration(service)),
    ...running.flatMap((task) => task.Services.map((service) => registration(service, task))),
  ];
  return all.filter(({ ID }) => !allocation.deregistered?.includes(ID));
}

/** Registers the services of running allocations, and deregisters the others as soon as they are told to stop. */
function syncServices(tx: Transaction, key: string): void {
  const registrations = tx
    .by("allocations", "job", key)
    .filter((allocation) => isLive(allocation) && !isSuperseded(allocation))
    .flatMap((allocation) => registrationsOf(tx, allocation, tx.get("versions", allocation.versionId)));
  const wanted = new Map(registrations.map((registration) => [registration.ID, registration]));
  for (const { ID } of tx.by("services", "job", key)) if (!wanted.has(ID) && !tx.isFull) tx.delete("services", ID);
  for (const registration of wanted.values()) if (!tx.isFull) tx.put("services", registration);
}

export function observeAllocations(tx: Transaction, key: string): void {
  const job = tx.get("jobs", key);
  const triggers = tx
    .by("allocations", "job", key)
    .flatMap((allocation) => (hasEnded(allocation) || tx.isFull ? [] : (observe(tx, allocation) ?? [])));
  if (job !== undefined) for (const trigger of new Set(triggers)) evaluate(tx, job, trigger);
  countDeployment(tx, key);
  syncServices(tx, key);
}

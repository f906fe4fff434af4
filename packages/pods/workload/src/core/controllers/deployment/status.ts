import { imagesPulledCondition } from "../../../contract/image-requests.ts";
import { conditionOf, withCondition } from "../../../helpers/conditions.ts";
import { deadlineStart, timeOf, timestamp } from "../../../helpers/time.ts";
import type { Deployment, DeploymentStatus } from "../../../types/apps.ts";
import type { Condition } from "../../../types/meta.ts";
import type { Plan } from "../plan.ts";
import { withReplicaFailure } from "../replica-set.ts";
import { declaredLimitsOf, sum, type Release } from "./state.ts";

/** The inputs of a Deployment's status. */
export interface Rollout {
  readonly deployment: Deployment;
  readonly current: Release | undefined;
  readonly old: readonly Release[];
  /** True if the current ReplicaSet was made in this step. */
  readonly isNew: boolean;
  /** How far the pulls are that precede the stop of an old pod. */
  readonly pulls?: Condition | undefined;
}

type Counts = Required<
  Pick<DeploymentStatus, "replicas" | "updatedReplicas" | "readyReplicas" | "availableReplicas" | "unavailableReplicas">
>;

function countsOf({ current, old }: Rollout): Counts {
  const all = current === undefined ? old : [current, ...old];
  const replicas = sum(all, "active");
  const availableReplicas = sum(all, "available");
  return {
    replicas,
    updatedReplicas: current?.active ?? 0,
    readyReplicas: sum(all, "ready"),
    availableReplicas,
    unavailableReplicas: sum(all, "wanted") - availableReplicas - (current?.succeeded ?? 0),
  };
}

function availableCondition({ deployment, current }: Rollout, counts: Counts, now: string): Condition {
  const isAvailable =
    counts.availableReplicas + (current?.succeeded ?? 0) >=
    (deployment.spec.replicas ?? 1) - declaredLimitsOf(deployment).maxUnavailable;
  const status = isAvailable ? "True" : "False";
  const before = conditionOf(deployment.status?.conditions, "Available");
  return {
    type: "Available",
    status,
    lastUpdateTime: before?.status === status ? (before.lastUpdateTime ?? before.lastTransitionTime ?? now) : now,
    reason: isAvailable ? "MinimumReplicasAvailable" : "MinimumReplicasUnavailable",
    message: isAvailable ? "Deployment has minimum availability." : "Deployment does not have minimum availability.",
  };
}

export function isComplete(rollout: Rollout): boolean {
  const counts = countsOf(rollout);
  const replicas = Math.max(0, (rollout.deployment.spec.replicas ?? 1) - (rollout.current?.ended ?? 0));
  return counts.updatedReplicas === replicas && counts.replicas === replicas && counts.availableReplicas >= replicas;
}

function hasProgressed(counts: Counts, before: DeploymentStatus = {}): boolean {
  const old = (status: DeploymentStatus): number => (status.replicas ?? 0) - (status.updatedReplicas ?? 0);
  return (
    counts.updatedReplicas > (before.updatedReplicas ?? 0) ||
    old(counts) < old(before) ||
    counts.readyReplicas > (before.readyReplicas ?? 0) ||
    counts.availableReplicas > (before.availableReplicas ?? 0)
  );
}

/** The condition that `kubectl rollout status` follows. Requeues at the progress deadline. */
function progressCondition(rollout: Rollout, counts: Counts, plan: Plan): Condition | undefined {
  const { deployment, current, isNew } = rollout;
  const { progressDeadlineSeconds = 600, paused = false } = deployment.spec;
  const before = conditionOf(deployment.status?.conditions, "Progressing");
  const now = timestamp(plan.moment.wallMs);
  const say = (status: Condition["status"], reason: string, message: string): Condition => {
    const isOld = before?.reason === reason && before.status === status && before.message === message;
    return {
      type: "Progressing",
      status,
      reason,
      message,
      lastUpdateTime: isOld ? (before.lastUpdateTime ?? now) : now,
    };
  };
  if (paused) return say("Unknown", "DeploymentPaused", "Deployment is paused");
  if (current === undefined) return before;
  const name = `ReplicaSet "${current.replicaSet.metadata.name}"`;
  if (isComplete(rollout)) return say("True", "NewReplicaSetAvailable", `${name} has successfully progressed.`);
  if (isNew)
    return say("True", "NewReplicaSetCreated", `Created new replica set "${current.replicaSet.metadata.name}"`);
  if (before?.reason === "DeploymentPaused") return say("Unknown", "DeploymentResumed", "Deployment is resumed");
  // Pods that fail after a finished rollout do not start a new one.
  if (before?.reason === "NewReplicaSetAvailable" && counts.replicas === counts.updatedReplicas) return before;
  const progressing = `${name} is progressing.`;
  if (before === undefined || before.reason === "NewReplicaSetAvailable" || hasProgressed(counts, deployment.status))
    return { ...say("True", "ReplicaSetUpdated", progressing), lastUpdateTime: now };
  if (before.reason === "ProgressDeadlineExceeded") return before;
  const lastUpdateTime = deadlineStart(before.lastUpdateTime, plan.moment.wallMs);
  const deadlineMs = (timeOf(lastUpdateTime) ?? plan.moment.wallMs) + progressDeadlineSeconds * 1000;
  plan.again(deadlineMs);
  if (plan.moment.wallMs < deadlineMs) return { ...before, lastUpdateTime };
  return say("False", "ProgressDeadlineExceeded", `${name} has timed out progressing.`);
}

export function statusOf(rollout: Rollout, plan: Plan): DeploymentStatus {
  const { status = {}, metadata } = rollout.deployment;
  const counts = countsOf(rollout);
  const now = timestamp(plan.moment.wallMs);
  const progress = progressCondition(rollout, counts, plan);
  let conditions = withCondition(status.conditions, availableCondition(rollout, counts, now), now);
  if (progress !== undefined) conditions = withCondition(conditions, progress, now);
  if (rollout.pulls !== undefined) conditions = withCondition(conditions, rollout.pulls, now);
  else conditions = conditions.filter(({ type }) => type !== imagesPulledCondition);
  const failure = conditionOf(rollout.current?.replicaSet.status?.conditions, "ReplicaFailure");
  conditions = withReplicaFailure(conditions, failure?.message, now, failure?.reason);
  // As in Kubernetes, counts of 0 are left out.
  const shown = Object.entries(counts).filter(([, count]) => count > 0);
  const generation = metadata.generation ?? status.observedGeneration;
  return {
    ...Object.fromEntries(shown),
    ...(generation === undefined ? {} : { observedGeneration: generation }),
    conditions,
  };
}

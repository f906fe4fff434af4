import { endedAnnotation } from "../../../contract/endings.ts";
import { asSingleton } from "../../../contract/pod-marks.ts";
import { isSame } from "../../../helpers/canonical.ts";
import { conditionOf, withCondition } from "../../../helpers/conditions.ts";
import { counterOf } from "../../../helpers/int64.ts";
import { timestamp } from "../../../helpers/time.ts";
import type { Deployment, ReplicaSet } from "../../../types/apps.ts";
import type { Condition } from "../../../types/meta.ts";
import { withAnnotation } from "../ended-pods.ts";
import { claimOwned } from "../owned.ts";
import { Plan, type Moment } from "../plan.ts";
import type { ReplicaCounts } from "../replica-set.ts";
import {
  currentAnnotations,
  currentReplicaSet,
  newReplicaSet,
  revisionAnnotation,
  revisionOf,
  scaleAnnotations,
} from "./revisions.ts";
import { isScaled, proportionalSizes, recreateSizes, rollingSizes, type Sizes } from "./scale.ts";
import { declaredLimitsOf, releaseOf, type Release, updateLimitsOf } from "./state.ts";
import { isComplete, statusOf } from "./status.ts";

const component = "deployment-controller";

export interface DeploymentView {
  /** With defaults. */
  readonly deployment: Deployment;
  /** Its own ReplicaSets and the unowned ones of its namespace. */
  readonly replicaSets: readonly ReplicaSet[];
  /** Counts the pods that a ReplicaSet controls. */
  readonly countsOf: (replicaSet: ReplicaSet) => ReplicaCounts;
  /** True if its pods are singletons because of a volume, although its template does not say so. */
  readonly hasSingleWriterVolume?: boolean;
  /** How far the nodes are with the images of the current one among these ReplicaSets. */
  readonly pullsFor?: (replicaSets: readonly ReplicaSet[]) => Condition | undefined;
  /** True if its namespace has a ReplicaSet of this name. */
  readonly isTaken: (name: string) => boolean;
}

/** The pulls of an update that stops an old pod first although its strategy allows a surge. Reports each step as an event. */
function pullsOf(
  view: DeploymentView,
  deployment: Deployment,
  releases: readonly Release[],
  plan: Plan,
): Condition | undefined {
  if (updateLimitsOf(deployment).maxSurge === declaredLimitsOf(deployment).maxSurge) return undefined;
  const pulls = view.pullsFor?.(releases.map(({ replicaSet }) => replicaSet));
  if (pulls?.status === "False" && pulls.message !== conditionOf(deployment.status?.conditions, pulls.type)?.message) {
    const { reason = "", message = "" } = pulls;
    plan.event({ about: deployment, type: reason === "Pulling" ? "Normal" : "Warning", reason, message, component });
  }
  return pulls;
}

function sizesOf(
  deployment: Deployment,
  current: Release | undefined,
  old: readonly Release[],
  awaitsImages: boolean,
): Sizes {
  const { paused = false, strategy = {} } = deployment.spec;
  const all = current === undefined ? old : [current, ...old];
  if (paused || isScaled(deployment, all)) return proportionalSizes(deployment, current, all);
  if (strategy.type === "Recreate") return recreateSizes(deployment, current, old);
  return current === undefined || awaitsImages ? new Map() : rollingSizes(deployment, current, old);
}

/** Scales a ReplicaSet and returns the updated release. */
function resize(release: Release, size: number, deployment: Deployment, plan: Plan): Release {
  const { replicaSet, wanted } = release;
  const annotations = {
    ...replicaSet.metadata.annotations,
    ...(size > 0 || wanted > 0 ? scaleAnnotations(deployment) : {}),
  };
  if (size === wanted && isSame(annotations, replicaSet.metadata.annotations)) return release;
  const generation = counterOf(replicaSet.metadata.generation ?? 0) + (size === wanted ? 0 : 1);
  const next: ReplicaSet = {
    ...replicaSet,
    metadata: { ...replicaSet.metadata, annotations, generation },
    spec: { ...replicaSet.spec, replicas: size },
  };
  plan.put(next);
  if (size !== wanted) {
    const verb = size > wanted ? "up" : "down";
    const message = `Scaled ${verb} replica set ${next.metadata.name} from ${wanted} to ${size}`;
    plan.event({ about: deployment, type: "Normal", reason: "ScalingReplicaSet", message, component });
  }
  return { ...release, replicaSet: next, wanted: size };
}

/** Deletes the oldest ReplicaSets that are not needed for a rollback any more. */
function cleanUp(deployment: Deployment, old: readonly Release[], plan: Plan): void {
  const idle = old.filter(
    ({ wanted, active, terminating, replicaSet }) =>
      wanted + active + terminating === 0 && replicaSet.metadata.deletionTimestamp === undefined,
  );
  const surplus = idle.length - (deployment.spec.revisionHistoryLimit ?? 10);
  const byRevision = idle.toSorted((one, other) => Number(revisionOf(one.replicaSet) - revisionOf(other.replicaSet)));
  for (const { replicaSet } of byRevision.slice(0, Math.max(0, surplus))) plan.tryRemove(replicaSet, deployment);
}

/** Gives the current ReplicaSet the highest revision and the Deployment's annotations. */
function refreshed(deployment: Deployment, current: ReplicaSet, others: readonly ReplicaSet[], plan: Plan): ReplicaSet {
  const annotations = currentAnnotations(deployment, current, others);
  const { minReadySeconds = 0 } = deployment.spec;
  const isAsWanted =
    isSame(annotations, current.metadata.annotations) && (current.spec.minReadySeconds ?? 0) === minReadySeconds;
  if (isAsWanted) return current;
  const { minReadySeconds: _, ...rest } = current.spec;
  const spec = minReadySeconds === 0 ? rest : { ...rest, minReadySeconds };
  const next = { ...current, metadata: { ...current.metadata, annotations }, spec };
  plan.put(next);
  return next;
}

/** Creates and scales the ReplicaSets of a Deployment and updates its status. */
export function reconcileDeployment(view: DeploymentView, moment: Moment): Plan {
  const { deployment } = view;
  const plan = new Plan(moment);
  const owned = claimOwned(deployment, deployment.spec.selector, view.replicaSets, plan);
  const found = currentReplicaSet(deployment, owned);
  const others = owned.filter((one) => one !== found);
  const isDeleted = deployment.metadata.deletionTimestamp !== undefined;
  const toRelease = (replicaSet: ReplicaSet): Release => releaseOf(replicaSet, view.countsOf(replicaSet), plan);
  let old = others.map(toRelease);
  // No new ReplicaSet while paused, or with Recreate before the old pods have terminated.
  const isRecreating =
    deployment.spec.strategy?.type === "Recreate" && old.some((one) => one.wanted + one.active + one.terminating > 0);
  const isNew = found === undefined && !isDeleted && deployment.spec.paused !== true && !isRecreating;
  let replicaSet = found;
  if (isNew) replicaSet = newReplicaSet(deployment, others, view.isTaken, moment);
  else if (found !== undefined && !isDeleted) replicaSet = refreshed(deployment, found, others, plan);
  if (isNew && replicaSet !== undefined) plan.put(replicaSet);
  let current = replicaSet === undefined ? undefined : toRelease(replicaSet);
  let pulls: Condition | undefined;
  if (!isDeleted) {
    const { spec } = deployment;
    const sizing = view.hasSingleWriterVolume
      ? { ...deployment, spec: { ...spec, template: asSingleton(spec.template) } }
      : deployment;
    pulls = current && pullsOf(view, sizing, [current, ...old], plan);
    const sizes = sizesOf(sizing, current, old, pulls?.status === "False");
    const sized = (release: Release): Release => resize(release, sizes.get(release) ?? release.wanted, sizing, plan);
    old = old.map(sized);
    if (current !== undefined) current = sized(current);
    // Not during a rollout, so that a failing one can be undone.
    if (deployment.spec.paused === true || isComplete({ deployment, current, old, isNew }))
      cleanUp(deployment, old, plan);
  }
  const obstacle = isNew && current ? plan.obstacleTo({ object: current.replicaSet, isGone: false }) : undefined;
  if (obstacle?.refusal !== undefined)
    return failedCreation(
      deployment,
      `Failed to create new replica set "${replicaSet?.metadata.name}": ${obstacle.refusal}`,
      obstacle.isNew,
      moment,
    );
  writeStatus({ deployment, current, old, isNew, pulls }, plan);
  return plan;
}

/** Leaves the old ReplicaSets as they are, and says why. */
function failedCreation(deployment: Deployment, message: string, isNews: boolean, moment: Moment): Plan {
  const plan = new Plan(moment);
  const reason = "ReplicaSetCreateError";
  const condition = { type: "Progressing", status: "False", reason, message } as const;
  const conditions = withCondition(deployment.status?.conditions, condition, timestamp(moment.wallMs));
  if (!isSame(conditions, deployment.status?.conditions))
    plan.put({ ...deployment, status: { ...deployment.status, conditions } } as Deployment);
  if (isNews) plan.event({ about: deployment, type: "Warning", reason, message, component });
  return plan;
}

function writeStatus(rollout: Parameters<typeof statusOf>[0], plan: Plan): void {
  const { deployment, current } = rollout;
  const status = statusOf(rollout, plan);
  const number = current?.replicaSet.metadata.annotations?.[revisionAnnotation];
  const endings = current?.replicaSet.metadata.annotations?.[endedAnnotation];
  const annotations = {
    ...withAnnotation(deployment, endedAnnotation, endings).metadata.annotations,
    ...(number === undefined ? {} : { [revisionAnnotation]: number }),
  };
  if (isSame(status, deployment.status) && isSame(annotations, deployment.metadata.annotations)) return;
  plan.put({ ...deployment, metadata: { ...deployment.metadata, annotations }, status } as Deployment);
}

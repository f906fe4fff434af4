/** Whether a pod can, and may, be replaced on another node. */
import { nodeOfClaim } from "../../../contract/local-volume.ts";
import { notReadyTaint, unreachableTaint } from "../../../contract/node-problems.ts";
import { singletonAnnotation } from "../../../contract/pod-marks.ts";
import { durationMs } from "../../../helpers/int64.ts";
import { controllerOf } from "../../../helpers/objects.ts";
import type { Deployment } from "../../../types/apps.ts";
import type { CronJob, Job } from "../../../types/batch.ts";
import type { Node } from "../../../types/core.ts";
import type { KubernetesObject } from "../../../types/meta.ts";
import type { Pod, PodTemplateSpec } from "../../../types/pod.ts";
import type { PersistentVolumeClaim } from "../../../types/volume.ts";
import type { ClusterView } from "../../engine/cluster-view.ts";
import { kindKey } from "../../engine/object-index.ts";
import { claimRefsOf } from "../../engine/pod-claims.ts";
import { foreignImage } from "../../images/platforms.ts";
import { FailoverFit } from "../../scheduler/failover-fit.ts";
import { isNodeSelected, tolerates } from "../../scheduler/filters.ts";
import { nodeStates } from "../../scheduler/node-state.ts";
import { hasRuntimeFor } from "../../scheduler/runtimes.ts";
import { isReachableFrom } from "../../scheduler/volume-filters.ts";
import { externalUsesOf } from "../../storage/external-uses.ts";
import { isOutOfService, whyVolumeStays } from "../../storage/fencing.ts";

const templateOwners = ["/ReplicationController", "apps/ReplicaSet", "apps/StatefulSet", "batch/Job"];

function ownerOf({ index }: ClusterView, object: KubernetesObject | undefined, ...kinds: readonly string[]): unknown {
  const owner = object && index.withUid(controllerOf(object)?.uid ?? "");
  return owner !== undefined && owner.ignored === undefined && kinds.includes(kindKey(owner.ref))
    ? owner.object
    : undefined;
}

/** The Job that controls a pod. */
export function jobOf(view: ClusterView, pod: Pod): Job | undefined {
  return ownerOf(view, pod, "batch/Job") as Job | undefined;
}

/** Ignores what changes by itself or in an outage: liveness, cordons, taints and free resources. */
export function couldRun({ index }: ClusterView, pod: Pod, member: string): boolean {
  const node: Node | undefined = index.get({ kind: "Node", name: member })?.object;
  const runtimes = node?.status?.runtimeHandlers;
  const volumes = externalUsesOf({ index }, pod).filter(({ isEphemeral }) => !isEphemeral);
  if (node !== undefined && volumes.some(({ volume }) => !isReachableFrom(volume, node))) return false;
  // Nothing is known of a member before its agent has registered.
  if (node === undefined || !Array.isArray(runtimes)) return node === undefined || isNodeSelected(pod.spec, node);
  if (foreignImage(pod, node, index) !== undefined) return false;
  return hasRuntimeFor(pod, node, index) && isNodeSelected(pod.spec, node);
}

/** Why a replacement of this pod could run on no other node. Undefined if it could. */
export function whyImmovable(view: ClusterView, pod: Pod): string | undefined {
  const { nodeName } = pod.spec;
  for (const ref of claimRefsOf(pod)) {
    const claim: PersistentVolumeClaim | undefined = view.index.get(ref)?.object;
    // A replacement gets ephemeral volumes of its own.
    if (claim !== undefined && controllerOf(claim)?.uid === pod.metadata.uid) continue;
    if (claim !== undefined && claim.metadata.deletionTimestamp === undefined && nodeOfClaim(claim) === nodeName)
      return `it has the data of persistentvolumeclaim "${ref.name}"`;
  }
  const owner = ownerOf(view, pod, ...templateOwners) as { spec: { template?: PodTemplateSpec } } | undefined;
  if (owner?.spec.template?.spec.nodeName === nodeName) return "the pod's template names it";
  for (const member of view.members.keys())
    if (member !== nodeName && couldRun(view, pod, member)) return whyVolumeStays(view, pod);
  return "no other node can run the pod";
}

/** Those of the pods whose replacements would fit on other nodes now, all together. */
export function movableNow(
  view: ClusterView,
  pods: readonly Pod[],
  wallMs: number,
  isTarget: (node: Node) => boolean = () => true,
): ReadonlySet<Pod> {
  const leaving = new Set(pods.filter((pod) => whyImmovable(view, pod) === undefined));
  if (leaving.size === 0) return leaving;
  const states = nodeStates(view, wallMs).filter(({ isAlive }) => isAlive);
  const staying = new Map(states.map((state) => [state.name, state.pods.filter((pod) => !leaving.has(pod))]));
  const nodes = states.map(({ node }) => node);
  const fit = new FailoverFit(nodes, (name) => staying.get(name) ?? [], view.index);
  const targetsOf = (pod: Pod): readonly string[] =>
    nodes
      .filter(isTarget)
      .map(({ metadata }) => metadata.name)
      .filter((name) => name !== pod.spec.nodeName && couldRun(view, pod, name));
  return new Set(leaving.values().filter((pod) => fit.place(targetsOf(pod), [pod])));
}

/** True if an operator has stated that the machine is off, and the pod is gone or could run elsewhere. */
export function isSwitchedOff(view: ClusterView, node: string, pod: Pod | undefined): boolean {
  return isOutOfService(view, node) && (pod === undefined || whyImmovable(view, pod) === undefined);
}

/** How long a pod asks to stay on a node that does not answer. Undefined if it does not say. */
export function toleratedMs({ spec }: Pod): number | undefined {
  for (const key of [unreachableTaint, notReadyTaint]) {
    const toleration = spec.tolerations?.find((one) => tolerates([one], { key, effect: "NoExecute" }));
    if (toleration === undefined) continue;
    const seconds = toleration.tolerationSeconds;
    return seconds === undefined ? Infinity : Math.max(0, durationMs(seconds));
  }
  return undefined;
}

function isExclusiveJob(view: ClusterView, job: Job): boolean {
  const { backoffLimitPerIndex, podReplacementPolicy } = job.spec;
  const { backoffLimit = backoffLimitPerIndex === undefined ? 6 : Infinity } = job.spec;
  const cronJob = ownerOf(view, job, "batch/CronJob") as CronJob | undefined;
  return (
    backoffLimit === 0 ||
    backoffLimitPerIndex === 0 ||
    podReplacementPolicy === "Failed" ||
    cronJob?.spec.concurrencyPolicy === "Forbid"
  );
}

/** True if the manifest of a pod's owner forbids it to run beside its replacement, and the pod has no annotation that decides otherwise. */
export function forbidsOverlap(view: ClusterView, pod: Pod): boolean {
  if (pod.metadata.annotations?.[singletonAnnotation] === "false") return false;
  const job = jobOf(view, pod);
  if (job !== undefined) return isExclusiveJob(view, job);
  const replicaSet = ownerOf(view, pod, "apps/ReplicaSet") as KubernetesObject | undefined;
  const deployment = ownerOf(view, replicaSet, "apps/Deployment") as Deployment | undefined;
  return deployment?.spec.strategy?.type === "Recreate";
}

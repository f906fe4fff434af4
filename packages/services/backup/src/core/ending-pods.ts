/** The pods that have started on the former data or configuration end in the commit of a restore. */
import { displacedPod } from "@revoada/workload/internal/agent";
import { claimRefsOf } from "@revoada/workload/internal/controller";
import {
  afterDeletion,
  controllerOf,
  isPodFinished,
  mirrorAnnotation,
  workerAnnotation,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";

/** Another pod takes its place. Undefined if it goes at once. */
export function restartedPod(pod: Pod, wallMs: number): Pod | undefined {
  return pod.metadata.deletionTimestamp === undefined ? displacedPod(pod, "a backup was restored", wallMs) : pod;
}

/** No pod takes its place. Undefined if it goes at once. */
export function removedPod(pod: Pod, wallMs: number): Pod | undefined {
  // A pod that was displaced earlier would be created anew.
  const { finalizers: _, ...metadata } = pod.metadata;
  return afterDeletion({ ...pod, metadata }, wallMs);
}

/** True for a pod of a restored Job that the backup lacks. Its outcome is about other data. */
export function isLaterRun(pod: Pod, written: readonly KubernetesObject[]): boolean {
  const owner = controllerOf(pod);
  return owner?.kind === "Job" && written.some(({ kind, metadata }) => kind === "Job" && metadata.name === owner.name);
}

/** True for a pod that has started, or would start, on what a restore replaces. The programs of other faces follow their own objects. */
export function mustEnd(pod: Pod, claims: readonly string[], replacesObjects: boolean): boolean {
  const { annotations = {} } = pod.metadata;
  if (isPodFinished(pod) || mirrorAnnotation in annotations) return false;
  return (
    claimRefsOf(pod).some(({ name }) => claims.includes(name)) ||
    (replacesObjects && !(workerAnnotation in annotations))
  );
}

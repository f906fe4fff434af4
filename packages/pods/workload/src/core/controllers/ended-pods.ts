/** The replicas of a ReplicaSet that have ended for good. The record outlasts their pods, and is in every backup. */
import { endedAnnotation, type Ending, endingsOf, maxRetriesOf, restartAnnotation } from "../../contract/endings.ts";
import { isConditionTrue } from "../../helpers/conditions.ts";
import { isPodActive, isPodFinished } from "../../helpers/pods.ts";
import type { ReplicaSet } from "../../types/apps.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { Pod, PodTemplateSpec } from "../../types/pod.ts";
import type { Plan } from "./plan.ts";

/** On a pod whose end is in the record. If the record then lacks it, as after a restore, the pod no longer counts. */
const recordedAnnotation = "revoada.dev/end-recorded";

/** An undefined `value` removes the annotation. */
export function withAnnotation<Type extends KubernetesObject>(
  object: Type,
  key: string,
  value: string | undefined,
): Type {
  const { [key]: before, ...others } = object.metadata.annotations ?? {};
  if (before === value) return object;
  const annotations = value === undefined ? others : { ...others, [key]: value };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

/** Undefined for a policy under which nothing ends. */
export function policyOf(object: KubernetesObject): string | undefined {
  return maxRetriesOf(object) === undefined ? undefined : object.metadata.annotations?.[restartAnnotation];
}

export function withPolicy(template: PodTemplateSpec, replicaSet: ReplicaSet): PodTemplateSpec {
  const policy = policyOf(replicaSet);
  if (policy === undefined) return template;
  const annotations = { ...template.metadata?.annotations, [restartAnnotation]: policy };
  return { ...template, metadata: { ...template.metadata, annotations } };
}

/** Undefined unless the pod has ended by itself. One that was evicted has a reason. */
function endingOf(pod: Pod): Ending | undefined {
  const { metadata, status } = pod;
  if (!isPodFinished(pod) || policyOf(pod) === undefined || metadata.deletionTimestamp !== undefined) return undefined;
  if (status?.reason !== undefined || isConditionTrue(status?.conditions, "DisruptionTarget")) return undefined;
  const exit = status?.containerStatuses?.[0]?.state?.terminated;
  return exit && { pod: metadata.name, exitCode: exit.exitCode, ...(exit.reason && { reason: exit.reason }) };
}

/** True for the pods that {@link recordEndings} must look at. */
export function concernsEndings(pod: Pod, policy: string | undefined): boolean {
  return isPodActive(pod) ? policyOf(pod) !== policy : endingOf(pod) !== undefined;
}

/** Gives running pods the policy, and keeps an ended one, for its log, while it counts. Returns the ReplicaSet with its new record. */
export function recordEndings(replicaSet: ReplicaSet, pods: readonly Pod[], plan: Plan): ReplicaSet {
  const policy = policyOf(replicaSet);
  const replicas = replicaSet.spec.replicas ?? 1;
  const endings = endingsOf(replicaSet).slice(0, replicas);
  for (const pod of pods.filter((one) => concernsEndings(one, policy))) {
    const ending = endingOf(pod);
    if (ending === undefined) {
      if (!plan.isFull) plan.attemptFor(replicaSet, () => plan.put(withAnnotation(pod, restartAnnotation, policy)));
    } else if (!endings.some((one) => one.pod === ending.pod)) {
      if (pod.metadata.annotations?.[recordedAnnotation] === undefined && endings.length < replicas) {
        endings.push(ending);
        if (!plan.isFull) plan.attemptFor(replicaSet, () => plan.put(withAnnotation(pod, recordedAnnotation, "true")));
      } else if (!plan.isFull) plan.tryRemove(pod, replicaSet);
    }
  }
  return withAnnotation(replicaSet, endedAnnotation, endings.length === 0 ? undefined : JSON.stringify(endings));
}

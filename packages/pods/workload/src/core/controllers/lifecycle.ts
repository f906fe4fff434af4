import { durationMs } from "../../helpers/int64.ts";
import type { KubernetesObject, ObjectMeta } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";
import { timeOf, timestamp } from "../../helpers/time.ts";
import { isPodFinished } from "../../helpers/pods.ts";

const definitionFinalizer = "customresourcecleanup.apiextensions.k8s.io";

/** Only the namespace controller removes a namespace, after its content. */
export function isNamespace({ apiVersion, kind }: KubernetesObject): boolean {
  return apiVersion === "v1" && kind === "Namespace";
}

/** Adds the finalizer with which the Kubernetes API deletes the objects of a definition that it has served. */
function metadataForDeletion(object: KubernetesObject): ObjectMeta {
  const { apiVersion, metadata } = object;
  const isServedDefinition = apiVersion === "apiextensions.k8s.io/v1" && "status" in object;
  if (!isServedDefinition) return metadata;
  return { ...metadata, finalizers: [...new Set(metadata.finalizers).add(definitionFinalizer)] };
}

/** Only unfinished pods on a node have a grace period. */
function graceSecondsOf(object: KubernetesObject, asked: number | undefined): number {
  if (object.kind !== "Pod") return 0;
  const pod = object as Pod;
  if (pod.spec?.nodeName === undefined || pod.spec.nodeName === "" || isPodFinished(pod)) return 0;
  const seconds = asked ?? pod.spec.terminationGracePeriodSeconds ?? 30;
  // Not 0, which would remove the pod before its node has stopped it.
  return seconds < 0 ? 1 : seconds;
}

/**
 * Applies a delete request. Returns undefined if the object is removed at once, and the same object if nothing changes.
 *
 * Finalizers delay the removal. A bound pod waits for its agent unless `gracePeriodSeconds` is 0. A later request can
 * shorten the grace period.
 */
export function afterDeletion<Type extends KubernetesObject>(
  object: Type,
  wallMs: number,
  gracePeriodSeconds?: number,
): Type | undefined {
  const metadata = metadataForDeletion(object);
  const graceSeconds = graceSecondsOf(object, gracePeriodSeconds);
  if ((metadata.finalizers ?? []).length === 0 && graceSeconds === 0 && !isNamespace(object)) return undefined;
  const before = metadata.deletionGracePeriodSeconds;
  if (metadata.deletionTimestamp !== undefined && (before === undefined || before <= graceSeconds)) return object;
  // A period that is shortened counts from the first request.
  const sinceMs = (timeOf(metadata.deletionTimestamp) ?? wallMs) - durationMs(before ?? 0);
  const fromMs = metadata.deletionTimestamp === undefined ? wallMs : sinceMs;
  const deletion: Partial<ObjectMeta> = {
    deletionTimestamp: timestamp(fromMs + durationMs(graceSeconds)),
    deletionGracePeriodSeconds: graceSeconds,
  };
  return { ...object, metadata: { ...metadata, ...deletion } };
}

/** Removes a finalizer. Returns undefined if that completes the deletion. */
export function withoutFinalizer<Type extends KubernetesObject>(object: Type, finalizer: string): Type | undefined {
  const { finalizers = [], ...metadata } = object.metadata;
  const rest = finalizers.filter((one) => one !== finalizer);
  const isHeld =
    rest.length > 0 || metadata.deletionTimestamp === undefined || (metadata.deletionGracePeriodSeconds ?? 0) > 0;
  if (!isHeld && !isNamespace(object)) return undefined;
  return { ...object, metadata: { ...metadata, ...(rest.length === 0 ? {} : { finalizers: rest }) } };
}

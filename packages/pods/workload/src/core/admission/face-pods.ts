/** Admission of the pods that a face's controller creates. */
import type { CatalogObject, ResourceSelector } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import { objectOf } from "../../helpers/objects.ts";
import { qosClassOf } from "../../helpers/qos-class.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";
import { withoutNulls } from "../engine/shape.ts";
import { dynamicAdmissionKinds, hasPodAdmission, namespaceOf, type ObjectLister } from "./admit-pod.ts";
import { faceOfPod } from "./face-objects.ts";
import { admissionGate } from "./gate.ts";
import { limitRangeRefusal, withDefaultResources } from "./limit-range.ts";
import { podSecurityViolation } from "./pod-security.ts";
import { chargeQuotas, quotaResource, quotaStatus, type Refusal, type ResourceQuota } from "./quota.ts";

/** On a Namespace: the faces, separated by commas, whose pods skip admission there. */
const exemptFacesAnnotation: string = "revoada.dev/exempt-faces";

/** The pod to store with the quotas for the same transaction, or why it may not run. */
export type FacePodVerdict =
  | { readonly pod: Pod; readonly quotas: readonly ResourceQuota[] }
  | (Refusal & { readonly isQuota: boolean });

/** What {@link admitFacePod} reads, for an `Informer`. */
export function admissionSelectors(namespace: string): readonly ResourceSelector[] {
  return [
    { group: "", kind: "Namespace" },
    ...["Pod", "LimitRange", "ResourceQuota"].map((kind) => ({ group: "", kind, namespace })),
    ...dynamicAdmissionKinds.map((kind) => ({ group: "admissionregistration.k8s.io", kind })),
  ];
}

/** Lists from an `Informer`. `created`: the pods of the transaction that is being prepared. */
export function cachedLister(
  cache: { list(selector: ResourceSelector): readonly CatalogObject[] },
  created: readonly Pod[] = [],
): ObjectLister {
  return (kind, group = "", namespace) => [
    ...cache
      .list({ group, kind, ...(namespace === undefined ? {} : { namespace }) })
      .map((one) => withoutNulls(objectOf(one))),
    ...created.filter((pod) => pod.kind === kind && pod.metadata.namespace === namespace),
  ];
}

/**
 * Lists quotas with the usage of pods counted now, because the stored figure still includes pods that have just ended. Pods that `isReplaced` accepts do
 * not count, nor do those without a uid, which await admission themselves.
 */
export function withCountedPods(list: ObjectLister, isReplaced: (pod: Pod) => boolean = () => false): ObjectLister {
  const counted = (quota: ResourceQuota): ResourceQuota => {
    const pods = [...list("Pod", undefined, quota.metadata.namespace)].filter(
      (pod) => pod.metadata.uid !== undefined && !isReplaced(pod as Pod),
    );
    const { used = {} } = quotaStatus(quota, new Map([["pods", pods]]));
    const ofPods = Object.entries(used).filter(([name]) => quotaResource(name) === "pods");
    return { ...quota, status: { ...quota.status, used: { ...quota.status?.used, ...Object.fromEntries(ofPods) } } };
  };
  return (kind, ...rest) => (kind === "ResourceQuota" ? [...list(kind, ...rest)].map(counted) : list(kind, ...rest));
}

/** True for the pod of a face that its namespace exempts from admission. */
export function isExempt(pod: Pod, namespace: KubernetesObject | undefined): boolean {
  const faces = namespace?.metadata.annotations?.[exemptFacesAnnotation]?.split(",") ?? [];
  return faces.some((face) => face.trim() === faceOfPod(pod));
}

function judge(given: Pod, list: ObjectLister): FacePodVerdict {
  const { namespace = "" } = given.metadata;
  const namespaceObject = namespaceOf(list, namespace);
  if (isExempt(given, namespaceObject)) return { pod: given, quotas: [] };
  const limitRanges = [...list("LimitRange", undefined, namespace)];
  const spec = withDefaultResources(given.spec, limitRanges);
  const pod = { ...given, spec, status: { ...given.status, qosClass: qosClassOf({ spec }) } };
  const violation = podSecurityViolation(spec, namespaceObject, "enforce");
  const refusal = violation === undefined ? limitRangeRefusal(pod, limitRanges) : `violates ${violation}`;
  if (refusal !== undefined) return { refusal, isQuota: false };
  const charged = chargeQuotas([...list("ResourceQuota", undefined, namespace)], "pods", pod);
  if ("refusal" in charged) return { ...charged, isQuota: true };
  const schedulingGates = [...(spec.schedulingGates ?? []), { name: admissionGate }];
  return { pod: hasPodAdmission(list) ? { ...pod, spec: { ...spec, schedulingGates } } : pod, quotas: charged.quotas };
}

/**
 * Applies Pod Security, LimitRanges and quotas to a face's new pod, and gates it if webhooks or policies cover pods. The pod gets nothing from its
 * service account, which the namespace's users can change. `isReplaced` accepts the pods that end before this one starts.
 *
 * Write the returned quotas with the pod, on condition that they are unchanged.
 */
export function admitFacePod(pod: Pod, list: ObjectLister, isReplaced?: (other: Pod) => boolean): FacePodVerdict {
  const prefix = `forbidden in namespace ${pod.metadata.namespace}`;
  try {
    const verdict = judge(pod, withCountedPods(list, isReplaced));
    return "refusal" in verdict ? { ...verdict, refusal: `${prefix}: ${verdict.refusal}` } : verdict;
  } catch (error) {
    return { refusal: `${prefix}: one of its objects is malformed: ${messageOf(error)}`, isQuota: false };
  }
}

/** The record of a refusal, for a pod that has to be stored. It never runs and counts against no quota. */
export function refusedPod(pod: Pod, refusal: string): Pod {
  return { ...pod, status: { ...pod.status, phase: "Failed", reason: "Forbidden", message: refusal } };
}

/** True for the result of {@link refusedPod}. */
export function isRefusedPod({ status }: Pod): boolean {
  return status?.phase === "Failed" && status.reason === "Forbidden";
}

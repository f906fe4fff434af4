/** The table of validators by kind. */
import type { ObjectValue } from "@revoada/fabric";
import { faultOf } from "@revoada/workload/internal/controller";
import { checkLabelName, checkPathSegment, checkSubdomainName, type NameCheck } from "../api/names.ts";
import { at, equal, type KubeObject } from "../api/object.ts";
import type { Kind } from "../kinds/kind.ts";
import { definitionErrors, definitionUpdateErrors } from "../schema/index.ts";
import {
  apiServiceErrors,
  mutatingPolicyErrors,
  policyBindingErrors,
  policyErrors,
  webhookConfigurationErrors,
} from "./admission.ts";
import { autoscalerErrors } from "./autoscaler.ts";
import { claimErrors, claimUpdateErrors, volumeErrors, volumeUpdateErrors } from "./claims.ts";
import {
  configMapErrors,
  configMapUpdateErrors,
  priorityClassErrors,
  priorityClassUpdateErrors,
  runtimeClassErrors,
  secretErrors,
  secretUpdateErrors,
} from "./config.ts";
import { customDnsWarnings } from "./custom-dns.ts";
import { addressTypeErrors, endpointsErrors, endpointSliceErrors } from "./endpoints.ts";
import { eventErrors, eventUpdateErrors, newEventErrors } from "./events.ts";
import { type FieldErrors, isEmptyEnum, unchanged } from "./checks.ts";
import { droppedFieldErrors } from "./ineffective-fields.ts";
import { cronJobErrors, jobErrors, jobUpdateErrors } from "./jobs.ts";
import { disruptionBudgetErrors, leaseErrors, limitRangeErrors, quotaErrors, quotaUpdateErrors } from "./limits.ts";
import { ingressClassErrors, ingressErrors, ingressWarnings, networkPolicyErrors } from "./network.ts";
import { metadataErrors, metadataUpdateErrors } from "./metadata.ts";
import { nodeErrors, nodeUpdateErrors } from "./node.ts";
import { ephemeralUpdateErrors, resizeUpdateErrors } from "./pod-subresources.ts";
import { podErrors, templateErrors } from "./pod.ts";
import { pinChangeErrors, podUpdateErrors } from "./pod-update.ts";
import {
  bindingErrors,
  bindingUpdateErrors,
  roleErrors,
  signingRequestErrors,
  signingRequestStatusErrors,
} from "./rbac.ts";
import { balancerClassErrors, ipFamilyErrors, serviceErrors, serviceUpdateErrors } from "./service.ts";
import { statusUpdateErrors } from "./status.ts";
import {
  attachmentErrors,
  attributesClassErrors,
  capacityErrors,
  csiNodeErrors,
  driverErrors,
  fencingErrors,
  storageClassErrors,
  storageClassUpdateErrors,
} from "./storage.ts";
import { hostPathVolumeErrors } from "./volumes.ts";
import { cronJobWarnings, podWarnings, serviceWarnings, templateWarnings } from "./warnings.ts";
import { withoutEffectWarnings } from "./without-effect.ts";
import {
  daemonSetErrors,
  deploymentErrors,
  replicaSetErrors,
  replicationControllerErrors,
  statefulSetErrors,
  statefulSetUpdateErrors,
} from "./workloads.ts";

/** The check of a built-in kind's immutable fields, if it has any. */
export function updateRuleOf(kind: Kind): CheckChange | undefined {
  return rulesOf(kind).updateErrors;
}

/** Validates an update. */
type CheckChange = (next: KubeObject, previous: KubeObject) => FieldErrors;

/** The validators of one kind, in addition to metadata validation. */
interface Rules {
  /** A DNS subdomain unless set. */
  readonly checkName?: NameCheck;
  readonly errors?: (object: KubeObject) => FieldErrors;
  /** Also runs for an update that changes only metadata. */
  readonly annotationErrors?: (object: KubeObject) => FieldErrors;
  readonly annotationUpdateErrors?: (next: KubeObject, previous: KubeObject) => FieldErrors;
  /** Checks that came later than some stored objects, which therefore keep the faults that they have. */
  readonly newErrors?: (object: KubeObject) => FieldErrors;
  readonly updateErrors?: CheckChange;
  /** Update validators by subresource. */
  readonly subresourceErrors?: Readonly<Record<string, CheckChange>>;
  /** Warnings for a valid object. */
  readonly warnings?: (object: KubeObject) => readonly string[];
}

function immutable(...path: readonly string[]): CheckChange {
  return (next, previous) => unchanged(path.join("."), at(next, ...path), at(previous, ...path));
}

function allOf(...checks: readonly CheckChange[]): CheckChange {
  return (next, previous) => checks.flatMap((check) => check(next, previous));
}

const ofTemplate: Rules = {
  newErrors: (object) => droppedFieldErrors(object, "spec", "template"),
  warnings: templateWarnings,
};
const immutableSelector = immutable("spec", "selector");
const role: Rules = { checkName: checkPathSegment, errors: roleErrors };
const roleBinding: Rules = {
  checkName: checkPathSegment,
  errors: bindingErrors,
  updateErrors: bindingUpdateErrors,
};

const core: Readonly<Record<string, Rules>> = {
  ConfigMap: { errors: configMapErrors, updateErrors: configMapUpdateErrors, warnings: customDnsWarnings },
  Endpoints: { errors: endpointsErrors },
  Event: {
    checkName: checkPathSegment,
    errors: eventErrors,
    newErrors: newEventErrors,
    updateErrors: eventUpdateErrors,
  },
  LimitRange: { errors: limitRangeErrors },
  Namespace: { checkName: checkLabelName },
  Node: { errors: nodeErrors, updateErrors: nodeUpdateErrors },
  PersistentVolume: { errors: volumeErrors, newErrors: hostPathVolumeErrors, updateErrors: volumeUpdateErrors },
  PersistentVolumeClaim: { errors: claimErrors, updateErrors: claimUpdateErrors },
  Pod: {
    errors: podErrors,
    newErrors: (pod) => droppedFieldErrors(pod),
    updateErrors: podUpdateErrors,
    annotationUpdateErrors: pinChangeErrors,
    subresourceErrors: { ephemeralcontainers: ephemeralUpdateErrors, resize: resizeUpdateErrors },
    warnings: podWarnings,
  },
  PodTemplate: { errors: (object) => templateErrors("template", object["template"]) },
  ReplicationController: { errors: replicationControllerErrors, ...ofTemplate },
  ResourceQuota: { errors: quotaErrors, updateErrors: quotaUpdateErrors },
  Secret: { errors: secretErrors, updateErrors: secretUpdateErrors },
  Service: {
    checkName: checkLabelName,
    errors: serviceErrors,
    newErrors: (service) => [...ipFamilyErrors(service), ...balancerClassErrors(service)],
    updateErrors: serviceUpdateErrors,
    warnings: serviceWarnings,
  },
};

const others: Readonly<Record<string, Rules>> = {
  "apiregistration.k8s.io/APIService": { errors: apiServiceErrors },
  "admissionregistration.k8s.io/MutatingAdmissionPolicy": { errors: mutatingPolicyErrors },
  "admissionregistration.k8s.io/MutatingWebhookConfiguration": { errors: webhookConfigurationErrors },
  "admissionregistration.k8s.io/ValidatingAdmissionPolicy": { errors: policyErrors },
  "admissionregistration.k8s.io/ValidatingAdmissionPolicyBinding": { errors: policyBindingErrors },
  "admissionregistration.k8s.io/ValidatingWebhookConfiguration": { errors: webhookConfigurationErrors },
  "apiextensions.k8s.io/CustomResourceDefinition": { errors: definitionErrors, updateErrors: definitionUpdateErrors },
  "apps/DaemonSet": { errors: daemonSetErrors, updateErrors: immutableSelector, ...ofTemplate },
  "apps/Deployment": { errors: deploymentErrors, updateErrors: immutableSelector, ...ofTemplate },
  "apps/ReplicaSet": { errors: replicaSetErrors, updateErrors: immutableSelector, ...ofTemplate },
  "apps/StatefulSet": {
    checkName: checkLabelName,
    errors: statefulSetErrors,
    updateErrors: statefulSetUpdateErrors,
    ...ofTemplate,
  },
  "autoscaling/HorizontalPodAutoscaler": { errors: autoscalerErrors },
  "batch/CronJob": {
    errors: cronJobErrors,
    newErrors: (object) => droppedFieldErrors(object, "spec", "jobTemplate", "spec", "template"),
    warnings: cronJobWarnings,
  },
  "batch/Job": { errors: jobErrors, updateErrors: jobUpdateErrors, ...ofTemplate },
  "certificates.k8s.io/CertificateSigningRequest": {
    checkName: checkPathSegment,
    errors: signingRequestErrors,
    subresourceErrors: { approval: signingRequestStatusErrors, status: signingRequestStatusErrors },
  },
  "coordination.k8s.io/Lease": { errors: leaseErrors },
  "discovery.k8s.io/EndpointSlice": {
    errors: endpointSliceErrors,
    newErrors: addressTypeErrors,
    updateErrors: immutable("addressType"),
  },
  "networking.k8s.io/Ingress": { errors: ingressErrors, warnings: ingressWarnings },
  "networking.k8s.io/IngressClass": { errors: ingressClassErrors, updateErrors: immutable("spec", "controller") },
  "networking.k8s.io/NetworkPolicy": { errors: networkPolicyErrors },
  "node.k8s.io/RuntimeClass": { errors: runtimeClassErrors, updateErrors: immutable("handler") },
  "policy/PodDisruptionBudget": { checkName: checkPathSegment, errors: disruptionBudgetErrors },
  "rbac.authorization.k8s.io/ClusterRole": role,
  "rbac.authorization.k8s.io/ClusterRoleBinding": roleBinding,
  "rbac.authorization.k8s.io/Role": role,
  "rbac.authorization.k8s.io/RoleBinding": roleBinding,
  "scheduling.k8s.io/PriorityClass": { errors: priorityClassErrors, updateErrors: priorityClassUpdateErrors },
  "storage.k8s.io/CSIDriver": {
    errors: driverErrors,
    annotationErrors: fencingErrors,
    updateErrors: immutable("spec", "attachRequired"),
  },
  "storage.k8s.io/CSINode": { errors: csiNodeErrors },
  "storage.k8s.io/CSIStorageCapacity": {
    errors: capacityErrors,
    updateErrors: allOf(immutable("storageClassName"), immutable("nodeTopology")),
  },
  "storage.k8s.io/StorageClass": {
    errors: storageClassErrors,
    annotationErrors: fencingErrors,
    updateErrors: storageClassUpdateErrors,
  },
  "storage.k8s.io/VolumeAttachment": { errors: attachmentErrors, updateErrors: immutable("spec") },
  "storage.k8s.io/VolumeAttributesClass": {
    errors: attributesClassErrors,
    updateErrors: allOf(immutable("driverName"), immutable("parameters")),
  },
};

const none: Rules = {};

function rulesOf({ custom, storageGroup, kind }: Kind): Rules {
  if (custom !== undefined) return none;
  return (storageGroup === "" ? core[kind] : others[`${storageGroup}/${kind}`]) ?? none;
}

/** The last check is the controllers' own, so that nothing is accepted that they would ignore. */
function unusableErrors({ custom, storageGroup: group, kind }: Kind, object: KubeObject): FieldErrors {
  const ref = { ...(group === "" ? {} : { group }), kind, name: "" };
  const fault = custom === undefined ? faultOf(ref, object as ObjectValue) : undefined;
  if (fault === undefined) return [];
  const [path = ""] = fault.split(" ", 1);
  return [{ path, fault: "invalid", text: `Invalid value: ${fault.slice(path.length + 1)}` }];
}

/** Drops the errors about empty enums that the stored object has too, also at another index of a list. */
function withoutStoredEnums(kind: Kind, found: FieldErrors, stored: KubeObject | undefined): FieldErrors {
  if (stored === undefined || !found.some(isEmptyEnum)) return found;
  const fieldOf = (path: string): string => path.replaceAll(/\[\d+\]/g, "");
  const before = new Set((rulesOf(kind).errors?.(stored) ?? []).filter(isEmptyEnum).map(({ path }) => fieldOf(path)));
  return found.filter((error) => !isEmptyEnum(error) || !before.has(fieldOf(error.path)));
}

function newErrorsOf(kind: Kind, object: KubeObject, stored: KubeObject | undefined): FieldErrors {
  const { newErrors } = rulesOf(kind);
  const found = newErrors?.(object) ?? [];
  if (stored === undefined || found.length === 0) return found;
  const before = new Set(newErrors?.(stored).map(({ path }) => path));
  return found.filter(({ path }) => !before.has(path));
}

/** Validates a new object. `stored` is its version in the catalog, if it is admitted after it was written. */
export function objectErrors(kind: Kind, object: KubeObject, stored?: KubeObject): FieldErrors {
  const { checkName = checkSubdomainName, errors, annotationErrors } = rulesOf(kind);
  const found = [
    ...metadataErrors(object.metadata, { checkName, isCustom: kind.custom !== undefined }),
    ...(annotationErrors?.(object) ?? []),
    ...withoutStoredEnums(kind, errors?.(object) ?? [], stored),
    ...newErrorsOf(kind, object, stored),
  ];
  return found.length > 0 || errors === undefined ? found : unusableErrors(kind, object);
}

/** True if more than metadata and status changed. */
function hasOtherContent(next: KubeObject, previous: KubeObject): boolean {
  const { metadata, status } = previous;
  return !equal({ ...next, metadata, status }, previous);
}

/** Validates an update. `part` is the subresource, or empty. */
export function changeErrors(kind: Kind, part: string, next: KubeObject, previous: KubeObject): FieldErrors {
  const { errors, annotationErrors, annotationUpdateErrors, updateErrors, subresourceErrors } = rulesOf(kind);
  const own = [
    ...metadataUpdateErrors(next, previous, kind.custom !== undefined),
    ...(annotationErrors?.(next) ?? []),
    ...(annotationUpdateErrors?.(next, previous) ?? []),
  ];
  if (part !== "")
    return [
      ...own,
      ...(part === "status" ? statusUpdateErrors(kind, next, previous) : []),
      ...withoutStoredEnums(kind, subresourceErrors?.[part]?.(next, previous) ?? [], previous),
    ];
  // Labels and finalizers stay editable on objects that no longer pass validation.
  if (!hasOtherContent(next, previous)) return own;
  const found = [
    ...own,
    ...(updateErrors?.(next, previous) ?? []),
    ...withoutStoredEnums(kind, errors?.(next) ?? [], previous),
    ...newErrorsOf(kind, next, previous),
  ];
  return found.length > 0 || errors === undefined ? found : unusableErrors(kind, next);
}

/** The warnings for a valid object. */
export function warningsOf(kind: Kind, object: KubeObject): readonly string[] {
  return [...withoutEffectWarnings(kind, object), ...(rulesOf(kind).warnings?.(object) ?? [])];
}

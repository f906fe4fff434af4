/**
 * The rules of each kind, in Kubernetes' words.
 */
import { checkLabelName, checkPathSegment, checkSubdomainName, type NameCheck } from "../api/names.ts";
import { equal, type KubeObject } from "../api/object.ts";
import type { Kind } from "../kinds/kind.ts";
import { definitionFaults, definitionUpdateFaults } from "../schema/index.ts";
import {
  apiServiceFaults,
  mutatingPolicyFaults,
  policyBindingFaults,
  policyFaults,
  webhookConfigurationFaults,
} from "./admission.ts";
import { autoscalerFaults } from "./autoscaler.ts";
import { claimFaults, claimUpdateFaults, volumeFaults, volumeUpdateFaults } from "./claims.ts";
import {
  configMapFaults,
  configMapUpdateFaults,
  priorityClassFaults,
  priorityClassUpdateFaults,
  secretFaults,
  secretUpdateFaults,
  storageClassFaults,
  storageClassUpdateFaults,
} from "./config.ts";
import { eventFaults } from "./events.ts";
import type { Faults } from "./faults.ts";
import { cronJobFaults, jobFaults, jobUpdateFaults } from "./jobs.ts";
import { disruptionBudgetFaults, leaseFaults, limitRangeFaults, quotaFaults, quotaUpdateFaults } from "./limits.ts";
import {
  endpointSliceFaults,
  endpointSliceUpdateFaults,
  ingressClassFaults,
  ingressClassUpdateFaults,
  ingressFaults,
  ingressWarnings,
  networkPolicyFaults,
} from "./network.ts";
import { metadataFaults, metadataUpdateFaults } from "./metadata.ts";
import { nodeFaults, nodeUpdateFaults } from "./node.ts";
import { debugUpdateFaults, resizeUpdateFaults } from "./pod-parts.ts";
import { podFaults, templateFaults } from "./pod.ts";
import { podUpdateFaults } from "./pod-update.ts";
import {
  bindingFaults,
  bindingUpdateFaults,
  roleFaults,
  signingRequestFaults,
  signingRequestUpdateFaults,
} from "./rbac.ts";
import { serviceFaults, serviceUpdateFaults } from "./service.ts";
import { cronJobWarnings, podWarnings, serviceWarnings, templateWarnings } from "./warnings.ts";
import {
  daemonSetFaults,
  deploymentFaults,
  replicaSetFaults,
  replicationControllerFaults,
  selectorUpdateFaults,
  statefulSetFaults,
  statefulSetUpdateFaults,
} from "./workloads.ts";

/** Compares the next state of an object with the one before. */
type CheckChange = (next: KubeObject, previous: KubeObject) => Faults;

/** What objects of one kind are checked for, besides what all have in common. */
interface Rules {
  /** A DNS subdomain unless set. */
  readonly checkName?: NameCheck;
  readonly faults?: (object: KubeObject) => Faults;
  readonly updateFaults?: CheckChange;
  /** Checks of changes that come through a part of the object. */
  readonly partFaults?: Readonly<Record<string, CheckChange>>;
  /** What the author should know of a good object. */
  readonly warnings?: (object: KubeObject) => readonly string[];
}

const role: Rules = { checkName: checkPathSegment, faults: roleFaults };
const roleBinding: Rules = {
  checkName: checkPathSegment,
  faults: bindingFaults,
  updateFaults: bindingUpdateFaults,
};

const core: Readonly<Record<string, Rules>> = {
  ConfigMap: { faults: configMapFaults, updateFaults: configMapUpdateFaults },
  Event: { checkName: checkPathSegment, faults: eventFaults },
  LimitRange: { faults: limitRangeFaults },
  Namespace: { checkName: checkLabelName },
  Node: { faults: nodeFaults, updateFaults: nodeUpdateFaults },
  PersistentVolume: { faults: volumeFaults, updateFaults: volumeUpdateFaults },
  PersistentVolumeClaim: { faults: claimFaults, updateFaults: claimUpdateFaults },
  Pod: {
    faults: podFaults,
    updateFaults: podUpdateFaults,
    partFaults: { ephemeralcontainers: debugUpdateFaults, resize: resizeUpdateFaults },
    warnings: podWarnings,
  },
  PodTemplate: { faults: (object) => templateFaults("template", object["template"]) },
  ReplicationController: { faults: replicationControllerFaults, warnings: templateWarnings },
  ResourceQuota: { faults: quotaFaults, updateFaults: quotaUpdateFaults },
  Secret: { faults: secretFaults, updateFaults: secretUpdateFaults },
  Service: {
    checkName: checkLabelName,
    faults: serviceFaults,
    updateFaults: serviceUpdateFaults,
    warnings: serviceWarnings,
  },
};

const others: Readonly<Record<string, Rules>> = {
  "apiregistration.k8s.io/APIService": { faults: apiServiceFaults },
  "admissionregistration.k8s.io/MutatingAdmissionPolicy": { faults: mutatingPolicyFaults },
  "admissionregistration.k8s.io/MutatingWebhookConfiguration": { faults: webhookConfigurationFaults },
  "admissionregistration.k8s.io/ValidatingAdmissionPolicy": { faults: policyFaults },
  "admissionregistration.k8s.io/ValidatingAdmissionPolicyBinding": { faults: policyBindingFaults },
  "admissionregistration.k8s.io/ValidatingWebhookConfiguration": { faults: webhookConfigurationFaults },
  "apiextensions.k8s.io/CustomResourceDefinition": { faults: definitionFaults, updateFaults: definitionUpdateFaults },
  "apps/DaemonSet": { faults: daemonSetFaults, updateFaults: selectorUpdateFaults, warnings: templateWarnings },
  "apps/Deployment": { faults: deploymentFaults, updateFaults: selectorUpdateFaults, warnings: templateWarnings },
  "apps/ReplicaSet": { faults: replicaSetFaults, updateFaults: selectorUpdateFaults, warnings: templateWarnings },
  "apps/StatefulSet": {
    checkName: checkLabelName,
    faults: statefulSetFaults,
    updateFaults: statefulSetUpdateFaults,
    warnings: templateWarnings,
  },
  "autoscaling/HorizontalPodAutoscaler": { faults: autoscalerFaults },
  "batch/CronJob": { faults: cronJobFaults, warnings: cronJobWarnings },
  "batch/Job": { faults: jobFaults, updateFaults: jobUpdateFaults, warnings: templateWarnings },
  "certificates.k8s.io/CertificateSigningRequest": {
    checkName: checkPathSegment,
    faults: signingRequestFaults,
    updateFaults: signingRequestUpdateFaults,
  },
  "coordination.k8s.io/Lease": { faults: leaseFaults },
  "discovery.k8s.io/EndpointSlice": { faults: endpointSliceFaults, updateFaults: endpointSliceUpdateFaults },
  "networking.k8s.io/Ingress": { faults: ingressFaults, warnings: ingressWarnings },
  "networking.k8s.io/IngressClass": { faults: ingressClassFaults, updateFaults: ingressClassUpdateFaults },
  "networking.k8s.io/NetworkPolicy": { faults: networkPolicyFaults },
  "policy/PodDisruptionBudget": { checkName: checkPathSegment, faults: disruptionBudgetFaults },
  "rbac.authorization.k8s.io/ClusterRole": role,
  "rbac.authorization.k8s.io/ClusterRoleBinding": roleBinding,
  "rbac.authorization.k8s.io/Role": role,
  "rbac.authorization.k8s.io/RoleBinding": roleBinding,
  "scheduling.k8s.io/PriorityClass": { faults: priorityClassFaults, updateFaults: priorityClassUpdateFaults },
  "storage.k8s.io/StorageClass": { faults: storageClassFaults, updateFaults: storageClassUpdateFaults },
};

const none: Rules = {};
const withoutEffect = /^(flowcontrol\.|resource\.|storage\.v1\.(CSI|Volume)|networking\.v1\.NetworkPolicy)/;

function rulesOf({ custom, storageGroup, kind }: Kind): Rules {
  if (custom !== undefined) return none;
  return (storageGroup === "" ? core[kind] : others[`${storageGroup}/${kind}`]) ?? none;
}

/** What is wrong with a new object. */
export function objectFaults(kind: Kind, object: KubeObject): Faults {
  const { checkName = checkSubdomainName, faults } = rulesOf(kind);
  return [
    ...metadataFaults(object.metadata, { checkName, isCustom: kind.custom !== undefined }),
    ...(faults?.(object) ?? []),
  ];
}

/** True where two states differ in more than what is known and noted of the object. */
function hasOtherContent(next: KubeObject, previous: KubeObject): boolean {
  const { metadata, status } = previous;
  return !equal({ ...next, metadata, status }, previous);
}

/** What is wrong with a change. `part` is the part of the object that it came through, empty for the object itself. */
export function changeFaults(kind: Kind, part: string, next: KubeObject, previous: KubeObject): Faults {
  const { faults, updateFaults, partFaults } = rulesOf(kind);
  const own = metadataUpdateFaults(next, previous, kind.custom !== undefined);
  if (part !== "") return [...own, ...(partFaults?.[part]?.(next, previous) ?? [])];
  // An object that was good once can be labelled and released whatever the rules have become.
  if (!hasOtherContent(next, previous)) return own;
  return [...own, ...(updateFaults?.(next, previous) ?? []), ...(faults?.(next) ?? [])];
}

/** What the author of a good object should know. */
export function warningsOf(kind: Kind, object: KubeObject): readonly string[] {
  if (withoutEffect.test(kind.type)) return [`${kind.kind} objects are stored but have no effect on this cluster`];
  return rulesOf(kind).warnings?.(object) ?? [];
}

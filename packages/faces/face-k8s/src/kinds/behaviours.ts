import { withDataSources, withJobSelector } from "@revoada/workload/internal/controller";
import { qosClassOf } from "@revoada/workload/internal/objects";
import { at, copy, equal, isMap, type KubeObject, listAt, mapAt, textAt, scalarText, typed } from "../api/object.ts";
import type { FieldReader } from "../api/field-selector.ts";
import { cleanupFinalizer } from "./custom-kinds.ts";
import type { Behaviour } from "./behaviour.ts";
import type { Kind } from "./kind.ts";

const field =
  (...path: readonly string[]): FieldReader =>
  (object) =>
    scalarText(at(object, ...path));

const podFields: Behaviour["fields"] = {
  "spec.nodeName": field("spec", "nodeName"),
  "spec.restartPolicy": field("spec", "restartPolicy"),
  "spec.schedulerName": field("spec", "schedulerName"),
  "spec.serviceAccountName": field("spec", "serviceAccountName"),
  "spec.hostNetwork": (object) => String(at(object, "spec", "hostNetwork") === true),
  "status.phase": field("status", "phase"),
  "status.podIP": field("status", "podIP"),
  "status.podIPs": field("status", "podIP"),
  "status.nominatedNodeName": field("status", "nominatedNodeName"),
};

const involved = ["kind", "namespace", "name", "uid", "apiVersion", "resourceVersion", "fieldPath"];
const eventFields: Behaviour["fields"] = {
  ...Object.fromEntries(involved.map((part) => [`involvedObject.${part}`, field("involvedObject", part)])),
  reason: field("reason"),
  reportingComponent: (object) => textAt(object, "source", "component") || textAt(object, "reportingComponent"),
  source: (object) => textAt(object, "source", "component") || textAt(object, "reportingComponent"),
  type: field("type"),
  ...Object.fromEntries(involved.map((part) => [`regarding.${part}`, field("regarding", part)])),
  reportingController: field("reportingController"),
};

const replicaFields = {
  "status.replicas": (object: unknown): string => scalarText(at(object, "status", "replicas"), "0"),
};

/** Keeps fields that the server has set and the client has left out. */
function keepUnset(next: KubeObject, previous: KubeObject, part: string, fields: readonly string[]): void {
  for (const name of fields) {
    const value = at(previous, part, name);
    if (value !== undefined) mapAt(next, part)[name] ??= value;
  }
}

const pod: Behaviour = {
  hasGeneration: true,
  returnsDeleted: true,
  fields: podFields,
  prepare: (object) => {
    object["status"] = {
      phase: "Pending",
      qosClass: qosClassOf({ spec: { containers: [], ...mapAt(object, "spec") } }),
    };
  },
  prepareUpdate: (next, previous) => keepUnset(next, previous, "spec", ["priority", "preemptionPolicy"]),
  prepareStatus: (next, previous) => keepUnset(next, previous, "status", ["qosClass"]),
};

const nameLabel = "kubernetes.io/metadata.name";

function keepNameLabel(namespace: KubeObject): void {
  namespace.metadata.labels = { ...namespace.metadata.labels, [nameLabel]: namespace.metadata.name ?? "" };
}

/** A namespace's `spec.finalizers`. One that another face wrote lacks this API's defaults, and gets the default finalizer. */
export function namespaceFinalizers(object: KubeObject): readonly unknown[] {
  const { labels, deletionTimestamp } = object.metadata;
  const finalizers = listAt(object, "spec", "finalizers");
  const hasDefaults = labels?.[nameLabel] !== undefined && object["spec"] !== undefined;
  return hasDefaults || finalizers.length > 0 || deletionTimestamp !== undefined ? [...finalizers] : ["kubernetes"];
}

const namespace: Behaviour = {
  fields: { "status.phase": field("status", "phase"), name: field("metadata", "name") },
  prepare: (object) => {
    const finalizers = listAt(object, "spec", "finalizers");
    object["spec"] = { finalizers: [...new Set([...finalizers, "kubernetes"])] };
    object["status"] = { phase: "Active" };
    keepNameLabel(object);
  },
  prepareUpdate: (next, previous) => {
    // Only the finalize subresource changes these.
    const finalizers = namespaceFinalizers(previous);
    next["spec"] = finalizers.length > 0 ? { finalizers } : {};
    keepNameLabel(next);
  },
};

const allocatable = (next: KubeObject): void => {
  const status = next["status"];
  if (isMap(status) && status["capacity"] !== undefined && status["allocatable"] === undefined)
    status["allocatable"] = status["capacity"];
};

const counted: Behaviour = { hasGeneration: true };
const versioned: Behaviour = { hasGeneration: true, needsVersion: true };
const returned: Behaviour = { returnsDeleted: true };
/** Volumes and claims start as Pending, with the finalizer that keeps them while they are in use. */

function protect(object: KubeObject, finalizer: string): void {
  object["status"] = { phase: "Pending" };
  object.metadata.finalizers = [...new Set(object.metadata.finalizers).add(finalizer)];
}

const claim: Behaviour = {
  ...returned,
  prepare: (object) => {
    protect(object, "kubernetes.io/pvc-protection");
    object["spec"] = { ...withDataSources(mapAt(object, "spec")) };
  },
  prepareUpdate: (next, previous) => keepUnset(next, previous, "spec", ["dataSource", "dataSourceRef"]),
};
const made: Behaviour = { createsOnUpdate: true };

function storageVersions(object: KubeObject): readonly string[] {
  return listAt(object, "spec", "versions").flatMap((version) =>
    at(version, "storage") === true ? [textAt(version, "name")] : [],
  );
}

const definition: Behaviour = {
  ...versioned,
  prepare: (object) => {
    const storedVersions = storageVersions(object);
    object["status"] = { conditions: [], acceptedNames: { plural: "", kind: "" }, storedVersions };
  },
  prepareUpdate: (next) => {
    const status = mapAt(next, "status");
    status["storedVersions"] = [...new Set([...listAt(status, "storedVersions"), ...storageVersions(next)])];
  },
  finalizers: [cleanupFinalizer],
};

const signingRequest: Behaviour = {
  fields: { "spec.signerName": field("spec", "signerName") },
  // Ignored instead of refused, because a client's manifest lacks the requester that the server has added.
  prepareUpdate: (next, previous) => void (next["spec"] = copy(previous["spec"])),
  prepareStatus: (next, previous, time) => {
    for (const condition of listAt(next, "status", "conditions").filter(isMap)) {
      const old = listAt(previous, "status", "conditions").find((one) => at(one, "type") === condition["type"]);
      condition["lastUpdateTime"] ??= time;
      condition["lastTransitionTime"] ??= at(old, "lastTransitionTime") ?? time;
    }
  },
};

const behaviours: Readonly<Record<string, Behaviour>> = {
  "/Endpoints": made,
  "/Event": { ...made, fields: eventFields },
  "/LimitRange": made,
  "/Namespace": namespace,
  "/Node": {
    fields: { "spec.unschedulable": (object) => String(at(object, "spec", "unschedulable") === true) },
    prepare: (object) => {
      object["status"] = { daemonEndpoints: { kubeletEndpoint: { Port: 0 } }, ...mapAt(object, "status") };
      allocatable(object);
    },
    prepareUpdate: allocatable,
  },
  "/PersistentVolume": { ...returned, prepare: (object) => protect(object, "kubernetes.io/pv-protection") },
  "/PersistentVolumeClaim": claim,
  "/Pod": pod,
  "/PodTemplate": { ...returned, ...counted },
  "/ReplicationController": { ...counted, orphans: true, fields: replicaFields },
  "/ResourceQuota": returned,
  "/Secret": { fields: { type: field("type") } },
  "/Service": {
    ...returned,
    ...made,
    fields: { "spec.clusterIP": field("spec", "clusterIP"), "spec.type": field("spec", "type") },
    prepareUpdate: (next) => {
      if (textAt(next, "spec", "type") !== "LoadBalancer") mapAt(next, "status")["loadBalancer"] = {};
    },
  },
  "/ServiceAccount": returned,
  "admissionregistration.k8s.io/MutatingAdmissionPolicy": versioned,
  "admissionregistration.k8s.io/MutatingAdmissionPolicyBinding": versioned,
  "admissionregistration.k8s.io/MutatingWebhookConfiguration": versioned,
  "admissionregistration.k8s.io/ValidatingAdmissionPolicy": versioned,
  "admissionregistration.k8s.io/ValidatingAdmissionPolicyBinding": versioned,
  "admissionregistration.k8s.io/ValidatingWebhookConfiguration": versioned,
  "apiextensions.k8s.io/CustomResourceDefinition": definition,
  "apiregistration.k8s.io/APIService": { needsVersion: true },
  "apps/DaemonSet": counted,
  "apps/Deployment": { ...counted, countsAnnotations: true },
  "apps/ReplicaSet": {
    ...counted,
    fields: replicaFields,
  },
  "apps/StatefulSet": counted,
  "batch/CronJob": counted,
  "batch/Job": {
    ...counted,
    orphans: true,
    orphanWarning:
      "child pods are preserved by default when jobs are deleted; set propagationPolicy=Background to remove them",
    prepare: (object) => {
      object["status"] = {};
      const { labels } = object.metadata;
      const hasOwnLabels = labels !== undefined && !equal(labels, at(object, "spec", "template", "metadata", "labels"));
      const { spec } = withJobSelector(typed(object));
      object["spec"] = spec;
      if (!hasOwnLabels) object.metadata.labels = { ...spec.template.metadata?.labels };
    },
    fields: { "status.successful": (object) => scalarText(at(object, "status", "succeeded"), "0") },
  },
  "certificates.k8s.io/CertificateSigningRequest": signingRequest,
  "coordination.k8s.io/Lease": { ...made, needsVersion: true },
  "discovery.k8s.io/EndpointSlice": versioned,
  "flowcontrol.apiserver.k8s.io/FlowSchema": versioned,
  "flowcontrol.apiserver.k8s.io/PriorityLevelConfiguration": versioned,
  "networking.k8s.io/Ingress": counted,
  "networking.k8s.io/IngressClass": counted,
  "networking.k8s.io/NetworkPolicy": counted,
  "networking.k8s.io/ServiceCIDR": counted,
  "node.k8s.io/RuntimeClass": { ...made, needsVersion: true },
  "policy/PodDisruptionBudget": versioned,
  "rbac.authorization.k8s.io/ClusterRole": made,
  "rbac.authorization.k8s.io/ClusterRoleBinding": made,
  "rbac.authorization.k8s.io/Role": made,
  "rbac.authorization.k8s.io/RoleBinding": made,
  "resource.k8s.io/DeviceClass": { ...returned, ...counted },
  "resource.k8s.io/ResourceClaim": returned,
  "resource.k8s.io/ResourceClaimTemplate": returned,
  "scheduling.k8s.io/PriorityClass": counted,
  "storage.k8s.io/CSIDriver": { ...returned, needsVersion: true },
  "storage.k8s.io/CSINode": { ...returned, needsVersion: true },
  "storage.k8s.io/StorageClass": returned,
  "storage.k8s.io/VolumeAttachment": { ...returned, needsVersion: true },
};

const custom: Behaviour = { hasGeneration: true, needsVersion: true };
const plain: Behaviour = {};

export function behaviourOf(kind: Kind): Behaviour {
  return kind.custom === undefined ? (behaviours[`${kind.storageGroup}/${kind.kind}`] ?? plain) : custom;
}

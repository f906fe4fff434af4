/** The shapes of statuses, and of the kinds that controllers read while they work on other objects. One wrong field here would fail them all. */
import { fencingAnnotation, fencingModes } from "../../contract/external-volume.ts";
import { atMost, count, integer, listOf, mapOf, oneOf, scalar, quantity, record, type Shape, text } from "./shape.ts";

const texts = listOf(text);
const quantities = mapOf(quantity);
const maps = listOf(record({}));
const requirements = listOf(record({ key: text, operator: text }, { values: texts }));
const conditions = listOf(record({ type: text }, { status: text, reason: text, message: text }));
const state = record({}, { waiting: record({}, { reason: text, message: text }), terminated: record({}) });
const resources = record({}, { requests: quantities, limits: quantities });
const containerStatuses = listOf(
  record({ name: text }, { state, lastState: state, restartCount: count, resources, allocatedResources: quantities }),
);
const addresses = listOf(record({ ip: text }, { hostname: text, nodeName: text }));
const endpointPorts = listOf(record({}, { name: text, port: count, protocol: text }));
const rules = listOf(record({}, { resources: texts }));
const webhooks = { webhooks: listOf(record({}, { rules })) };
const policy = { spec: record({}, { matchConstraints: record({}, { resourceRules: rules }) }) };
const withConditions = { status: record({}, { conditions, replicas: count, collisionCount: count }) };

export const selector: Shape = record({}, { matchLabels: mapOf(text), matchExpressions: requirements }, "");
export const nodeTerm: Shape = record({}, { matchExpressions: requirements, matchFields: requirements });
export const claimSpec: Shape = record(
  {},
  {
    accessModes: texts,
    resources,
    selector: record({}, { matchLabels: mapOf(text), matchExpressions: requirements }),
    storageClassName: text,
    volumeName: text,
  },
);

const podStatus = record(
  {},
  {
    phase: text,
    nominatedNodeName: text,
    podIP: text,
    podIPs: addresses,
    hostIPs: addresses,
    conditions,
    containerStatuses,
    initContainerStatuses: containerStatuses,
    ephemeralContainerStatuses: containerStatuses,
  },
);

const nodeStatus = record(
  {},
  {
    capacity: quantities,
    allocatable: quantities,
    conditions,
    addresses: listOf(record({ type: text, address: text })),
    nodeInfo: record({}),
    images: listOf(record({}, { names: texts })),
    runtimeHandlers: maps,
    volumesAttached: listOf(record({ name: text })),
    volumesInUse: texts,
  },
);

const serviceSpec = record(
  {},
  {
    selector: mapOf(text),
    ports: atMost(1_000, listOf(record({ port: count }, { name: text, protocol: text, nodePort: count }))),
    clusterIP: text,
    clusterIPs: texts,
    externalIPs: texts,
    externalName: text,
    loadBalancerIP: text,
    loadBalancerSourceRanges: texts,
  },
);

const flag = scalar("true or false", (value) => typeof value === "boolean");
const secretRef = record({}, { name: text, namespace: text });
const csiFields = { fsType: text, readOnly: flag, volumeAttributes: mapOf(text), nodePublishSecretRef: secretRef };
const failure = record({}, { message: text });

export const inlineCsi: Shape = record({ driver: text }, csiFields);
export const nfs: Shape = record({ server: text, path: text }, { readOnly: flag });
/** What a StorageClass or CSIDriver must meet in addition. */
export const fencingSetting: Shape = record(
  {},
  { metadata: record({}, { annotations: record({}, { [fencingAnnotation]: oneOf(...fencingModes) }) }) },
);

const volumeSpec = record(
  {},
  {
    accessModes: texts,
    capacity: quantities,
    claimRef: record({}, { name: text, namespace: text, uid: text }),
    csi: record(
      { driver: text, volumeHandle: text },
      { ...csiFields, nodeStageSecretRef: secretRef, nodeExpandSecretRef: secretRef },
    ),
    nfs,
    flexVolume: record({ driver: text }, { options: mapOf(text) }),
    mountOptions: texts,
    hostPath: record({ path: text }),
    local: record({ path: text }),
    nodeAffinity: record({}, { required: record({}, { nodeSelectorTerms: listOf(nodeTerm) }) }),
  },
);

const limits = record(
  {},
  {
    min: quantities,
    max: quantities,
    default: quantities,
    defaultRequest: quantities,
    maxLimitRequestRatio: quantities,
  },
);
const quotaSpec = record(
  {},
  {
    hard: quantities,
    scopes: texts,
    scopeSelector: record({}, { matchExpressions: listOf(record({}, { values: texts })) }),
  },
);

/** Optional top-level fields, by group and kind. */
export const relatedShapes: Readonly<Record<string, Readonly<Record<string, Shape>>>> = {
  "/Endpoints": { subsets: listOf(record({}, { addresses, notReadyAddresses: addresses, ports: endpointPorts })) },
  "/Event": { count },
  "/LimitRange": { spec: record({}, { limits: listOf(limits) }) },
  "/Namespace": { spec: record({}), ...withConditions },
  "/Node": { spec: record({}, { providerID: text, taints: maps, podCIDR: text, podCIDRs: texts }), status: nodeStatus },
  "/PersistentVolume": { spec: volumeSpec, status: record({}) },
  "/PersistentVolumeClaim": { spec: claimSpec, status: record({}, { conditions, accessModes: texts }) },
  "/Pod": { status: podStatus },
  "/ReplicationController": withConditions,
  "/ResourceQuota": { spec: quotaSpec, status: record({}, { hard: quantities, used: quantities }) },
  "/Service": {
    spec: serviceSpec,
    status: record({}, { conditions, loadBalancer: record({}, { ingress: listOf(record({}, { ports: maps })) }) }),
  },
  "/ServiceAccount": { imagePullSecrets: listOf(record({}, { name: text })) },
  "admissionregistration.k8s.io/MutatingAdmissionPolicy": policy,
  "admissionregistration.k8s.io/MutatingWebhookConfiguration": webhooks,
  "admissionregistration.k8s.io/ValidatingAdmissionPolicy": policy,
  "admissionregistration.k8s.io/ValidatingWebhookConfiguration": webhooks,
  "apps/DaemonSet": withConditions,
  "apps/Deployment": withConditions,
  "apps/ReplicaSet": withConditions,
  "apps/StatefulSet": withConditions,
  "batch/CronJob": { status: record({}, { lastScheduleTime: text, lastSuccessfulTime: text }) },
  "batch/Job": {
    status: record({}, { conditions, succeeded: count, failed: count, completedIndexes: text, failedIndexes: text }),
  },
  "discovery.k8s.io/EndpointSlice": { endpoints: listOf(record({ addresses: texts })), ports: endpointPorts },
  "networking.k8s.io/ServiceCIDR": { spec: record({}, { cidrs: texts }) },
  "policy/PodDisruptionBudget": {
    spec: record({}, { selector }),
    status: record({}, { conditions, disruptedPods: mapOf(text) }),
  },
  "node.k8s.io/RuntimeClass": {
    handler: text,
    overhead: record({}, { podFixed: quantities }),
    scheduling: record({}, { nodeSelector: mapOf(text), tolerations: maps }),
  },
  "scheduling.k8s.io/PriorityClass": { value: integer, preemptionPolicy: text },
  "storage.k8s.io/CSIDriver": {
    spec: record({}, { attachRequired: flag, storageCapacity: flag, volumeLifecycleModes: texts, tokenRequests: maps }),
  },
  "storage.k8s.io/CSINode": {
    spec: record(
      {},
      {
        drivers: listOf(
          record({ name: text }, { nodeID: text, topologyKeys: texts, allocatable: record({}, { count }) }),
        ),
      },
    ),
  },
  "storage.k8s.io/CSIStorageCapacity": { nodeTopology: selector, capacity: quantity, maximumVolumeSize: quantity },
  "storage.k8s.io/StorageClass": {
    provisioner: text,
    allowedTopologies: listOf(record({}, { matchLabelExpressions: listOf(record({ key: text, values: texts })) })),
  },
  "storage.k8s.io/VolumeAttachment": {
    status: record({}, { attachmentMetadata: mapOf(text), attachError: failure, detachError: failure }),
  },
};

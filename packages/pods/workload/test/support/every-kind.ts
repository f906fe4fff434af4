import type { KubernetesObject } from "@revoada/workload/objects";

const labels = { app: "seed" };
const selector = { matchLabels: labels, matchExpressions: [{ key: "app", operator: "In", values: ["seed"] }] };
const nodeTerms = { nodeSelectorTerms: [{ matchExpressions: [{ key: "disk", operator: "NotIn", values: ["slow"] }] }] };
const podTerm = { topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels: { app: "none" } } };
const template = { metadata: { labels }, spec: { containers: [{ name: "main", command: ["serve"] }] } };
const job = {
  completions: 2,
  completionMode: "Indexed",
  podFailurePolicy: { rules: [{ action: "Ignore", onExitCodes: { operator: "In", values: [3] } }] },
  successPolicy: { rules: [{ succeededIndexes: "0-1" }] },
  template: { ...template, spec: { ...template.spec, restartPolicy: "Never" } },
};
const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
const rules = [{ resources: ["secrets"] }];
const rollingUpdate = { maxUnavailable: 1 };

const pod = {
  containers: [
    {
      name: "main",
      command: ["serve", "$(A)"],
      env: [
        { name: "A", valueFrom: { configMapKeyRef: { name: "seed", key: "a" } } },
        { name: "B", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } },
      ],
      envFrom: [{ prefix: "S_", secretRef: { name: "seed" } }],
      ports: [{ name: "web", containerPort: 80, protocol: "TCP" }],
      resources: { requests: { cpu: "1m" } },
      lifecycle: { preStop: { sleep: { seconds: 1 } } },
      securityContext: { capabilities: { drop: ["ALL"] } },
    },
  ],
  volumes: [
    { name: "files", projected: { sources: [{ configMap: { name: "seed", items: [{ key: "a", path: "a" }] } }] } },
  ],
  tolerations: [{ key: "a", operator: "Exists", effect: "NoExecute", tolerationSeconds: 5 }],
  hostAliases: [{ ip: "10.0.0.9", hostnames: ["db"] }],
  dnsConfig: { searches: ["lan"], options: [{ name: "ndots", value: "2" }] },
  readinessGates: [{ conditionType: "Ready" }],
  priorityClassName: "seed",
  topologySpreadConstraints: [{ ...podTerm, maxSkew: 1, whenUnsatisfiable: "DoNotSchedule" }],
  affinity: {
    nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: nodeTerms },
    podAntiAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [{ ...podTerm, namespaceSelector: { matchLabels: labels } }],
    },
  },
};

const clusterScoped: readonly (readonly [string, string, object])[] = [
  ["v1", "Namespace", { spec: { finalizers: ["kubernetes"] } }],
  ["v1", "Node", { spec: { taints: [{ key: "a", effect: "NoSchedule" }] }, status: { capacity: { pods: "0" } } }],
  [
    "v1",
    "PersistentVolume",
    {
      spec: { ...claim, capacity: { storage: "1Gi" }, local: { path: "/srv" }, nodeAffinity: { required: nodeTerms } },
    },
  ],
  ["storage.k8s.io/v1", "StorageClass", { provisioner: "example.test", volumeBindingMode: "Immediate" }],
  ["storage.k8s.io/v1", "CSIDriver", { spec: { attachRequired: true } }],
  ["storage.k8s.io/v1", "CSINode", { spec: { drivers: [{ name: "seed", nodeID: "a", allocatable: { count: 1 } }] } }],
  [
    "storage.k8s.io/v1",
    "VolumeAttachment",
    { spec: { attacher: "seed", nodeName: "one", source: { persistentVolumeName: "seed" } } },
  ],
  ["scheduling.k8s.io/v1", "PriorityClass", { value: 0, globalDefault: true }],
  ["node.k8s.io/v1", "RuntimeClass", { handler: "seed", overhead: { podFixed: { cpu: "1m" } } }],
  ["networking.k8s.io/v1", "ServiceCIDR", { spec: { cidrs: ["10.96.0.0/16"] } }],
  ["admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", { webhooks: [{ rules }] }],
  [
    "admissionregistration.k8s.io/v1",
    "ValidatingAdmissionPolicy",
    { spec: { matchConstraints: { resourceRules: rules } } },
  ],
];

const namespaced: readonly (readonly [string, string, object])[] = [
  ["v1", "ConfigMap", { data: { a: "1" } }],
  ["v1", "Secret", { data: { a: "MQ==" } }],
  ["v1", "ServiceAccount", { imagePullSecrets: [{ name: "seed" }] }],
  ["v1", "LimitRange", { spec: { limits: [{ type: "Container", defaultRequest: { cpu: "1m" } }] } }],
  ["v1", "ResourceQuota", { spec: { hard: { pods: "100000" }, scopes: ["NotTerminating"] } }],
  ["v1", "PersistentVolumeClaim", { spec: claim }],
  ["v1", "Pod", { spec: pod }],
  ["v1", "Service", { spec: { type: "LoadBalancer", selector: labels, ports: [{ port: 8080, targetPort: "web" }] } }],
  ["v1", "ReplicationController", { spec: { replicas: 1, selector: labels, template } }],
  ["apps/v1", "Deployment", { spec: { replicas: 1, selector, template, strategy: { rollingUpdate } } }],
  ["apps/v1", "DaemonSet", { spec: { selector, template, updateStrategy: { rollingUpdate } } }],
  [
    "apps/v1",
    "StatefulSet",
    {
      spec: {
        selector,
        template,
        ordinals: { start: 1 },
        volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim }],
      },
    },
  ],
  ["batch/v1", "Job", { spec: job }],
  ["batch/v1", "CronJob", { spec: { schedule: "0 3 * * *", timeZone: "UTC", jobTemplate: { spec: job } } }],
  ["policy/v1", "PodDisruptionBudget", { spec: { selector, minAvailable: "50%" } }],
];

/** One valid object of each kind that the controllers, the scheduler or the agent read. */
export const everyKind: readonly KubernetesObject[] = [
  ...clusterScoped.map(([apiVersion, kind, rest]) => ({ apiVersion, kind, metadata: { name: "seed" }, ...rest })),
  ...namespaced.map(([apiVersion, kind, rest]) => ({
    apiVersion,
    kind,
    metadata: { name: "seed", namespace: "seed", ...(kind === "Pod" && { labels }) },
    ...rest,
  })),
];

import { withDefaults } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { at, isMap, type Json, type KubeObject, listAt, mapAt, textAt } from "../api/object.ts";

/** Sets defaults in place. */
type Fill = (object: KubeObject) => void;

/** Sets unset fields. As in Go, an empty string is unset. */
function fill(target: unknown, values: Json): void {
  if (!isMap(target)) return;
  for (const [key, value] of Object.entries(values))
    if (target[key] === undefined || target[key] === null || target[key] === "") target[key] = value;
}

/** The map in a field, created if it is missing. */
function part(target: Json, key: string): Json {
  if (!isMap(target[key])) target[key] = {};
  return target[key] as Json;
}

const rbac = "rbac.authorization.k8s.io";

const binding: Fill = (object) => {
  fill(object["roleRef"], { apiGroup: rbac });
  for (const subject of listAt(object, "subjects"))
    if (textAt(subject, "kind") !== "ServiceAccount") fill(subject, { apiGroup: rbac });
};

const autoscaler: Fill = (object) => {
  const spec = part(object, "spec");
  fill(spec, { minReplicas: 1 });
  const behavior = spec["behavior"];
  if (isMap(behavior)) {
    const percent = { type: "Percent", value: 100, periodSeconds: 15 };
    const policies = [{ type: "Pods", value: 4, periodSeconds: 15 }, percent];
    fill(part(behavior, "scaleUp"), { stabilizationWindowSeconds: 0, selectPolicy: "Max", policies });
    fill(part(behavior, "scaleDown"), { selectPolicy: "Max", policies: [{ ...percent }] });
  }
  // v1 has no `metrics`; the conversion adds them.
  if (object.apiVersion !== "autoscaling/v1" && listAt(spec, "metrics").length === 0)
    spec["metrics"] = [
      { type: "Resource", resource: { name: "cpu", target: { type: "Utilization", averageUtilization: 80 } } },
    ];
};

const limitRange: Fill = (object) => {
  for (const limit of listAt(object, "spec", "limits")) {
    if (!isMap(limit) || limit["type"] !== "Container") continue;
    const max = mapAt(limit, "max");
    const min = mapAt(limit, "min");
    if (Object.keys(max).length > 0 || isMap(limit["default"])) fill(part(limit, "default"), max);
    const requests = { ...min, ...mapAt(limit, "default") };
    if (Object.keys(requests).length > 0) fill(part(limit, "defaultRequest"), requests);
  }
};

const networkPolicy: Fill = (object) => {
  const spec = part(object, "spec");
  fill(spec, { podSelector: {} });
  if (listAt(spec, "policyTypes").length === 0)
    spec["policyTypes"] = ["Ingress", ...(listAt(spec, "egress").length > 0 ? ["Egress"] : [])];
  for (const rule of [...listAt(spec, "ingress"), ...listAt(spec, "egress")])
    for (const port of listAt(rule, "ports")) fill(port, { protocol: "TCP" });
};

const webhooks: Fill = (object) => {
  for (const webhook of listAt(object, "webhooks")) {
    fill(webhook, {
      failurePolicy: "Fail",
      matchPolicy: "Equivalent",
      namespaceSelector: {},
      objectSelector: {},
      timeoutSeconds: 10,
      ...(object["kind"] === "MutatingWebhookConfiguration" ? { reinvocationPolicy: "Never" } : {}),
    });
    fill(at(webhook, "clientConfig", "service"), { port: 443 });
    for (const rule of listAt(webhook, "rules")) fill(rule, { scope: "*" });
  }
};

const fillMatch = (match: unknown): void => {
  fill(match, { matchPolicy: "Equivalent", namespaceSelector: {}, objectSelector: {} });
  for (const rule of [...listAt(match, "resourceRules"), ...listAt(match, "excludeResourceRules")])
    fill(rule, { scope: "*" });
};

const policy: Fill = (object) => {
  fill(part(object, "spec"), { failurePolicy: "Fail" });
  fillMatch(at(object, "spec", "matchConstraints"));
};
const policyBinding: Fill = (object) => fillMatch(at(object, "spec", "matchResources"));

const definition: Fill = (object) => {
  const spec = part(object, "spec");
  const names = part(spec, "names");
  const kind = textAt(names, "kind");
  fill(names, { singular: kind.toLowerCase(), listKind: `${kind}List` });
  fill(part(spec, "conversion"), { strategy: "None" });
  fill(at(spec, "conversion", "webhook", "clientConfig", "service"), { port: 443 });
};

const driver: Fill = (object) =>
  fill(part(object, "spec"), {
    attachRequired: true,
    podInfoOnMount: false,
    storageCapacity: false,
    fsGroupPolicy: "ReadWriteOnceWithFSType",
    volumeLifecycleModes: ["Persistent"],
    requiresRepublish: false,
    seLinuxMount: false,
  });

/** Gives `owner.template` the defaults that a ReplicaSet's template gets. */
function podTemplate(owner: Json): void {
  const { template } = owner;
  if (template === undefined) return;
  const replicaSet = { apiVersion: "apps/v1", kind: "ReplicaSet", metadata: { name: "" }, spec: { template } };
  owner["template"] = withDefaults(replicaSet).spec.template;
}

const replicationController: Fill = (object) => {
  const spec = part(object, "spec");
  podTemplate(spec);
  const labels = mapAt(spec, "template", "metadata", "labels");
  fill(spec, { replicas: 1 });
  if (Object.keys(mapAt(spec, "selector")).length === 0 && Object.keys(labels).length > 0)
    spec["selector"] = { ...labels };
  fill(object.metadata, Object.keys(labels).length > 0 ? { labels: { ...labels } } : {});
};

/** Keeps the singular address field equal to the first entry of the list. */
const addressLists: Fill = (object) => {
  const status = object["status"];
  for (const [one, list] of [
    ["podIP", "podIPs"],
    ["hostIP", "hostIPs"],
  ] as const) {
    const address = textAt(status, one);
    const first = at(status, list, 0, "ip");
    if (address === "") fill(status, { [one]: first });
    else if (address !== first) mapAt(status)[list] = [{ ip: address }];
  }
};

/** Moves `stringData` into `data`, before admission and field tracking see the Secret. */
const secret: Fill = (object) => {
  for (const [key, value] of Object.entries(mapAt(object, "stringData")))
    part(object, "data")[key] = Buffer.from(String(value)).toString("base64");
  delete object["stringData"];
};

/** Defaults by `group/Kind`. Those of workload kinds are in `@revoada/workload`. */
const fills: Readonly<Record<string, Fill>> = {
  "/LimitRange": limitRange,
  "/PersistentVolume": (object) => {
    fill(part(object, "spec"), { persistentVolumeReclaimPolicy: "Retain", volumeMode: "Filesystem" });
    fill(part(object, "status"), { phase: "Pending" });
  },
  "/Pod": addressLists,
  "/PodTemplate": podTemplate,
  "/ReplicationController": replicationController,
  "/Secret": secret,
  "/Service": (object) => {
    for (const ingress of listAt(object, "status", "loadBalancer", "ingress"))
      if (textAt(ingress, "ip") !== "") fill(ingress, { ipMode: "VIP" });
  },
  "admissionregistration.k8s.io/MutatingAdmissionPolicy": policy,
  "admissionregistration.k8s.io/MutatingAdmissionPolicyBinding": policyBinding,
  "admissionregistration.k8s.io/MutatingWebhookConfiguration": webhooks,
  "admissionregistration.k8s.io/ValidatingAdmissionPolicy": policy,
  "admissionregistration.k8s.io/ValidatingAdmissionPolicyBinding": policyBinding,
  "admissionregistration.k8s.io/ValidatingWebhookConfiguration": webhooks,
  "apiextensions.k8s.io/CustomResourceDefinition": definition,
  "apiregistration.k8s.io/APIService": (object) => fill(at(object, "spec", "service"), { port: 443 }),
  "autoscaling/HorizontalPodAutoscaler": autoscaler,
  "discovery.k8s.io/EndpointSlice": (object) => {
    for (const port of listAt(object, "ports"))
      if (isMap(port)) Object.assign(port, { name: "", protocol: "TCP", ...port });
  },
  "flowcontrol.apiserver.k8s.io/FlowSchema": (object) => fill(part(object, "spec"), { matchingPrecedence: 1000 }),
  "networking.k8s.io/IngressClass": (object) => fill(at(object, "spec", "parameters"), { scope: "Cluster" }),
  "networking.k8s.io/NetworkPolicy": networkPolicy,
  [`${rbac}/ClusterRoleBinding`]: binding,
  [`${rbac}/RoleBinding`]: binding,
  "scheduling.k8s.io/PriorityClass": (object) => fill(object, { preemptionPolicy: "PreemptLowerPriority" }),
  "storage.k8s.io/CSIDriver": driver,
  "storage.k8s.io/StorageClass": (object) => fill(object, { reclaimPolicy: "Delete", volumeBindingMode: "Immediate" }),
};

/** Applies Kubernetes' defaults. May mutate `object`. */
export function complete(group: string, kind: string, object: KubeObject): KubeObject {
  fills[`${group}/${kind}`]?.(object);
  return withDefaults(object as unknown as KubernetesObject) as unknown as KubeObject;
}

import { formatSelector } from "@revoada/workload/internal/objects";
import { at, isNumeric, type KubeObject, listAt, mapAt, numberAt, scalarText, textAt } from "../api/object.ts";
import { autoscalerTargets } from "./autoscaler.ts";
import {
  balancerAddresses,
  firstOf,
  formatAccessModes,
  formatPairs,
  formatSpan,
  hasCondition,
  orNone,
  quotaUse,
  servicePorts,
  since,
  subjectNames,
} from "./format.ts";
import { podCells } from "./pod.ts";
import type { Column, Printer } from "./table.ts";

type Cell = (object: KubeObject, nowMs: number) => unknown;

/** A column, and how to read its cell. */
interface Field extends Column {
  readonly cell: Cell;
}

/** By storage group and kind. */
type Tables = Readonly<Record<string, readonly Field[]>>;

function heading(title: string, type = "string", priority = 0): Column {
  return { name: title, type, format: title === "Name" ? "name" : "", description: "", priority };
}

const column = (title: string, cell: Cell, type?: string): Field => ({ ...heading(title, type), cell });
const wide = (title: string, cell: Cell): Field => ({ ...column(title, cell), priority: 1 });
const count = (title: string, cell: Cell): Field => column(title, cell, "integer");
const toggle = (title: string, cell: Cell): Field => column(title, cell, "boolean");

/** A cell that shows the value at a path such as `spec.replicas`. */
function read(path: string, show: (value: unknown, nowMs: number) => unknown): Cell {
  const keys = path.split(".");
  return (object, nowMs) => show(at(object, ...keys), nowMs);
}

const text = (path: string, otherwise = ""): Cell => read(path, (value) => textAt(value) || otherwise);
const scalar = (path: string, otherwise: string): Cell => read(path, (value) => scalarText(value, otherwise));
const integer = (path: string): Cell => read(path, (value) => (isNumeric(value) ? value : 0));
const flag = (path: string): Cell => read(path, (value) => value === true);
const list = (path: string, show: (items: readonly unknown[]) => unknown): Cell =>
  read(path, (value) => show(listAt(value)));
const length = (path: string): Cell => list(path, (items) => items.length);
const pairs = (path: string): Cell => read(path, (value) => formatPairs(mapAt(value)));
const selector = (path: string): Cell => read(path, (value) => orNone(formatSelector(mapAt(value))));
const number = (object: unknown, ...path: readonly string[]): number => numberAt(object, path);
const kindAndName = (reference: unknown): string => `${textAt(reference, "kind")}/${textAt(reference, "name")}`;

function namespacedName(reference: unknown, otherwise: string): string {
  return reference === undefined ? otherwise : `${textAt(reference, "namespace")}/${textAt(reference, "name")}`;
}

const name = column("Name", text("metadata.name"));
const age = column("Age", read("metadata.creationTimestamp", since));

/** The name of a class, marked if it is the default one. */
function className(kind: string): Field {
  return column("Name", ({ metadata }) => {
    const isDefault = metadata.annotations?.[`${kind}.kubernetes.io/is-default-class`] === "true";
    return `${metadata.name ?? ""}${isDefault ? " (default)" : ""}`;
  });
}

function ofContainers(template = "spec.template", field = wide): readonly Field[] {
  const each = (key: string): Cell =>
    list(`${template}.spec.containers`, (all) => all.map((one) => textAt(one, key)).join(","));
  return [field("Containers", each("name")), field("Images", each("image"))];
}

const ofTemplate = [...ofContainers(), wide("Selector", selector("spec.selector"))];
const desired = count("Desired", integer("spec.replicas"));
const replicas = [
  desired,
  count("Current", integer("status.replicas")),
  count("Ready", integer("status.readyReplicas")),
];
const readyReplicas = column(
  "Ready",
  ({ spec, status }) => `${number(status, "readyReplicas")}/${number(spec, "replicas")}`,
);

const workloads: Tables = {
  "/PodTemplate": [name, ...ofContainers("template", column), column("Pod Labels", pairs("template.metadata.labels"))],
  "/ReplicationController": [name, ...replicas, age, ...ofContainers(), wide("Selector", pairs("spec.selector"))],
  "apps/ReplicaSet": [name, ...replicas, age, ...ofTemplate],
  "autoscaling/Scale": [name, desired, count("Available", integer("status.replicas")), age],
  "apps/Deployment": [
    name,
    readyReplicas,
    column("Up-to-date", integer("status.updatedReplicas")),
    column("Available", integer("status.availableReplicas")),
    age,
    ...ofTemplate,
  ],
  "apps/StatefulSet": [name, readyReplicas, age, ...ofContainers()],
  "apps/DaemonSet": [
    name,
    count("Desired", integer("status.desiredNumberScheduled")),
    count("Current", integer("status.currentNumberScheduled")),
    count("Ready", integer("status.numberReady")),
    count("Up-to-date", integer("status.updatedNumberScheduled")),
    count("Available", integer("status.numberAvailable")),
    column("Node Selector", pairs("spec.template.spec.nodeSelector")),
    age,
    ...ofTemplate,
  ],
  "apps/ControllerRevision": [name, column("Controller", controllerName), column("Revision", integer("revision")), age],
  "batch/Job": [
    name,
    column("Status", jobStatus),
    column("Completions", jobCompletions),
    column("Duration", jobDuration),
    age,
    ...ofTemplate,
  ],
  "batch/CronJob": [
    name,
    column("Schedule", text("spec.schedule")),
    column("Timezone", text("spec.timeZone", "<none>")),
    toggle("Suspend", ({ spec }) => (at(spec, "suspend") === true ? "True" : "False")),
    count("Active", length("status.active")),
    column(
      "Last Schedule",
      read("status.lastScheduleTime", (last, nowMs) => (last === undefined ? "<none>" : since(last, nowMs))),
    ),
    age,
    ...ofContainers("spec.jobTemplate.spec.template"),
    wide("Selector", selector("spec.jobTemplate.spec.selector")),
  ],
};

function controllerName({ metadata }: KubeObject): string {
  const owner = metadata.ownerReferences?.find(({ controller }) => controller === true);
  const group = owner?.apiVersion.includes("/") === true ? `.${owner.apiVersion.split("/")[0]}` : "";
  return owner === undefined ? "<none>" : `${owner.kind.toLowerCase()}${group}/${owner.name}`;
}

function jobStatus(job: KubeObject): string {
  const has = (type: string): boolean => hasCondition(job["status"], type);
  if (has("Complete")) return "Complete";
  if (has("Failed")) return "Failed";
  if (job.metadata.deletionTimestamp !== undefined) return "Terminating";
  return ["Suspended", "FailureTarget", "SuccessCriteriaMet"].find(has) ?? "Running";
}

function jobCompletions(job: KubeObject): string {
  const succeeded = number(job, "status", "succeeded");
  const wanted = at(job, "spec", "completions");
  if (typeof wanted === "number") return `${succeeded}/${wanted}`;
  const parallelism = number(job, "spec", "parallelism");
  return parallelism > 1 ? `${succeeded}/1 of ${parallelism}` : `${succeeded}/1`;
}

function jobDuration(job: KubeObject, nowMs: number): string {
  const start = Date.parse(textAt(job, "status", "startTime"));
  if (Number.isNaN(start)) return "";
  const end = Date.parse(textAt(job, "status", "completionTime"));
  return formatSpan((Number.isNaN(end) ? nowMs : end) - start);
}

function externalAddress(service: KubeObject): string {
  const own = listAt(service, "spec", "externalIPs").join(",");
  switch (textAt(service, "spec", "type")) {
    case "ExternalName":
      return textAt(service, "spec", "externalName");
    case "LoadBalancer": {
      const all = [balancerAddresses(service["status"]), own].filter((one) => one !== "");
      return all.length === 0 ? "<pending>" : all.join(",");
    }
    default:
      return orNone(own);
  }
}

function sliceEndpoints(slice: KubeObject): string {
  const addresses = listAt(slice, "endpoints").flatMap((one) => listAt(one, "addresses").map(String));
  return addresses.length === 0 ? "<unset>" : firstOf(addresses, 3);
}

function endpointAddresses(endpoints: KubeObject): string {
  const all = listAt(endpoints, "subsets").flatMap((subset) => {
    const ports = listAt(subset, "ports").map((port) => number(port, "port"));
    const addresses = listAt(subset, "addresses").map((one) => textAt(one, "ip"));
    if (ports.length === 0) return addresses;
    return ports.flatMap((port) => addresses.map((one) => `${one.includes(":") ? `[${one}]` : one}:${port}`));
  });
  return orNone(firstOf(all, 3));
}

function slicePorts(slice: KubeObject): string {
  const ports = listAt(slice, "ports").map((port) => scalarText(at(port, "port"), "*"));
  return ports.length === 0 ? "<unset>" : firstOf(ports, 3);
}

function ingressHosts(rules: readonly unknown[]): string {
  const hosts = rules.map((rule) => textAt(rule, "host")).filter((host) => host !== "");
  return firstOf(hosts, 3) || "*";
}

function classParameters(parameters: unknown): string {
  const group = textAt(parameters, "apiGroup");
  const kind = `${textAt(parameters, "kind")}${group === "" ? "" : `.${group}`}`;
  return at(parameters, "kind") === undefined ? "<none>" : `${kind}/${textAt(parameters, "name")}`;
}

function parentName(parent: unknown): string {
  const parts = ["resource", "namespace", "name"].map((part) => textAt(parent, part));
  return orNone(parts.filter((part) => part !== "").join("/"));
}

const network: Tables = {
  "/Service": [
    name,
    column("Type", text("spec.type")),
    column("Cluster-IP", ({ spec }) => orNone(textAt(spec, "clusterIPs", 0) || textAt(spec, "clusterIP"))),
    column("External-IP", externalAddress),
    column("Port(s)", list("spec.ports", servicePorts)),
    age,
    wide("Selector", pairs("spec.selector")),
  ],
  "/Endpoints": [name, column("Endpoints", endpointAddresses), age],
  "discovery.k8s.io/EndpointSlice": [
    name,
    column("AddressType", text("addressType")),
    column("Ports", slicePorts),
    column("Endpoints", sliceEndpoints),
    age,
  ],
  "networking.k8s.io/Ingress": [
    name,
    column("Class", text("spec.ingressClassName", "<none>")),
    column("Hosts", list("spec.rules", ingressHosts)),
    column("Address", read("status", balancerAddresses)),
    column("Ports", ({ spec }) => (listAt(spec, "tls").length === 0 ? "80" : "80, 443")),
    age,
  ],
  "networking.k8s.io/IngressClass": [
    className("ingressclass"),
    column("Controller", text("spec.controller")),
    column("Parameters", read("spec.parameters", classParameters)),
    age,
  ],
  "networking.k8s.io/NetworkPolicy": [name, column("Pod-Selector", selector("spec.podSelector")), age],
  "networking.k8s.io/IPAddress": [name, column("ParentRef", read("spec.parentRef", parentName))],
  "networking.k8s.io/ServiceCIDR": [name, column("CIDRs", ({ spec }) => listAt(spec, "cidrs").join(",")), age],
};

function nodeStatus(node: KubeObject): string {
  const ready = listAt(node, "status", "conditions").find((one) => textAt(one, "type") === "Ready");
  const state = ready === undefined ? "Unknown" : textAt(ready, "status") === "True" ? "Ready" : "NotReady";
  return at(node, "spec", "unschedulable") === true ? `${state},SchedulingDisabled` : state;
}

const rolePrefix = "node-role.kubernetes.io/";

function nodeRoles(node: KubeObject): string {
  const roles = Object.entries(node.metadata.labels ?? {}).flatMap(([key, value]) => {
    if (key.startsWith(rolePrefix)) return key.slice(rolePrefix.length);
    return key === "kubernetes.io/role" ? value : [];
  });
  return orNone([...new Set(roles.filter((role) => role !== ""))].toSorted().join(","));
}

function nodeAddress(node: KubeObject, type: string): string {
  const found = listAt(node, "status", "addresses").find((one) => textAt(one, "type") === type);
  return orNone(textAt(found, "address"));
}

function kernelVersion(info: unknown): string {
  const architecture = textAt(info, "architecture");
  const kernel = textAt(info, "kernelVersion") || "<unknown>";
  return architecture === "" ? kernel : `${kernel} (${architecture})`;
}

const firstSeen: Cell = (event, nowMs) => since(event["firstTimestamp"] ?? event["eventTime"], nowMs);
const lastSeen: Cell = (event, nowMs) => {
  const seen = at(event, "series", "lastObservedTime") ?? event["lastTimestamp"];
  return typeof seen === "string" ? since(seen, nowMs) : firstSeen(event, nowMs);
};

function eventTarget(involved: unknown): string {
  return [textAt(involved, "kind").toLowerCase(), textAt(involved, "name")].filter((one) => one !== "").join("/");
}

function eventSource(event: KubeObject): string {
  const component = textAt(event, "source", "component") || textAt(event, "reportingComponent");
  const host = textAt(event, "source", "host") || textAt(event, "reportingInstance");
  return host === "" ? component : `${component}, ${host}`;
}

function signingState(status: unknown): string {
  const types = listAt(status, "conditions").map((one) => textAt(one, "type"));
  const decided = ["Denied", "Approved"].find((type) => types.includes(type)) ?? "Pending";
  const failed = types.includes("Failed") ? ",Failed" : "";
  return `${decided}${failed}${textAt(status, "certificate") === "" ? "" : ",Issued"}`;
}

function availability(conditions: readonly unknown[]): string {
  const available = conditions.find((one) => textAt(one, "type") === "Available");
  return textAt(available, "status") === "True" ? "True" : `False (${textAt(available, "reason")})`;
}

const duration = (seconds: unknown): string => (typeof seconds === "number" ? formatSpan(seconds * 1000) : "<none>");

const clusterKinds: Tables = {
  "/Node": [
    name,
    column("Status", nodeStatus),
    column("Roles", nodeRoles),
    age,
    column("Version", text("status.nodeInfo.kubeletVersion")),
    wide("Internal-IP", (node) => nodeAddress(node, "InternalIP")),
    wide("External-IP", (node) => nodeAddress(node, "ExternalIP")),
    wide("OS-Image", text("status.nodeInfo.osImage", "<unknown>")),
    wide("Kernel-Version", read("status.nodeInfo", kernelVersion)),
    wide("Container-Runtime", text("status.nodeInfo.containerRuntimeVersion", "<unknown>")),
  ],
  "/Event": [
    column("Last Seen", lastSeen),
    column("Type", text("type")),
    column("Reason", text("reason")),
    column("Object", read("involvedObject", eventTarget)),
    wide("Subobject", text("involvedObject.fieldPath")),
    wide("Source", eventSource),
    column("Message", (event) => textAt(event, "message").trim()),
    wide("First Seen", firstSeen),
    wide("Count", (event) => number(event, "series", "count") || number(event, "count") || 1),
    wide("Name", name.cell),
  ],
  "/Namespace": [name, column("Status", text("status.phase")), age],
  "/ComponentStatus": [
    name,
    column("Status", ({ conditions }) => (textAt(conditions, 0, "status") === "True" ? "Healthy" : "Unhealthy")),
    column("Message", text("conditions.0.message")),
    column("Error", text("conditions.0.error")),
  ],
  "/ResourceQuota": [
    name,
    column("Request", ({ status }) => quotaUse(status, (resource) => !resource.startsWith("limits."))),
    column("Limit", ({ status }) => quotaUse(status, (resource) => resource.startsWith("limits."))),
    age,
  ],
  "certificates.k8s.io/CertificateSigningRequest": [
    name,
    age,
    column("SignerName", text("spec.signerName", "<none>")),
    column("Requestor", text("spec.username")),
    column("RequestedDuration", read("spec.expirationSeconds", duration)),
    column("Condition", read("status", signingState)),
  ],
  "coordination.k8s.io/Lease": [name, column("Holder", text("spec.holderIdentity")), age],
  "node.k8s.io/RuntimeClass": [name, column("Handler", text("handler")), age],
  "scheduling.k8s.io/PriorityClass": [
    name,
    count("Value", integer("value")),
    toggle("Global-Default", flag("globalDefault")),
    age,
    column("PreemptionPolicy", text("preemptionPolicy")),
  ],
  "apiregistration.k8s.io/APIService": [
    name,
    column("Service", ({ spec }) => namespacedName(at(spec, "service"), "Local")),
    column("Available", list("status.conditions", availability)),
    age,
  ],
};

const size = (map: unknown): number => Object.keys(mapAt(map)).length;
const subjects = (kind: string): Field =>
  wide(`${kind}s`, (binding) => subjectNames(listAt(binding, "subjects"), kind));
const roleBinding = [
  name,
  column("Role", read("roleRef", kindAndName)),
  age,
  ...["User", "Group", "ServiceAccount"].map(subjects),
];
const webhooks = [name, count("Webhooks", length("webhooks")), age];
const paramKind = column("ParamKind", ({ spec }) => {
  const type = `${textAt(spec, "paramKind", "apiVersion")}/${textAt(spec, "paramKind", "kind")}`;
  return type === "/" ? "<unset>" : type;
});
const paramRef = column("ParamRef", ({ spec }) => {
  const parameter = textAt(spec, "paramRef", "name");
  return parameter === "" ? "<unset>" : `${textAt(spec, "paramRef", "namespace") || "*"}/${parameter}`;
});
const policy = (title: string, rules: string): readonly Field[] => [name, count(title, length(rules)), paramKind, age];
const policyBinding = [name, column("PolicyName", text("spec.policyName")), paramRef, age];

const configuration: Tables = {
  "/ConfigMap": [name, column("Data", ({ data, binaryData }) => size(data) + size(binaryData)), age],
  "/Secret": [name, column("Type", text("type")), column("Data", read("data", size)), age],
  "/ServiceAccount": [name, age],
  "rbac.authorization.k8s.io/RoleBinding": roleBinding,
  "rbac.authorization.k8s.io/ClusterRoleBinding": roleBinding,
  "autoscaling/HorizontalPodAutoscaler": [
    name,
    column("Reference", read("spec.scaleTargetRef", kindAndName)),
    column("Targets", autoscalerTargets),
    column("MinPods", scalar("spec.minReplicas", "<unset>")),
    column("MaxPods", integer("spec.maxReplicas")),
    column("Replicas", integer("status.currentReplicas")),
    age,
  ],
  "policy/PodDisruptionBudget": [
    name,
    column("Min Available", scalar("spec.minAvailable", "N/A")),
    column("Max Unavailable", scalar("spec.maxUnavailable", "N/A")),
    count("Allowed Disruptions", integer("status.disruptionsAllowed")),
    age,
  ],
  "admissionregistration.k8s.io/MutatingWebhookConfiguration": webhooks,
  "admissionregistration.k8s.io/ValidatingWebhookConfiguration": webhooks,
  "admissionregistration.k8s.io/MutatingAdmissionPolicy": policy("Mutations", "spec.mutations"),
  "admissionregistration.k8s.io/ValidatingAdmissionPolicy": policy("Validations", "spec.validations"),
  "admissionregistration.k8s.io/MutatingAdmissionPolicyBinding": policyBinding,
  "admissionregistration.k8s.io/ValidatingAdmissionPolicyBinding": policyBinding,
};

const storageClass: Cell = ({ metadata, spec }) =>
  metadata.annotations?.["volume.beta.kubernetes.io/storage-class"] ?? textAt(spec, "storageClassName");
const volumePhase: Cell = ({ metadata, status }) =>
  metadata.deletionTimestamp === undefined ? textAt(status, "phase") : "Terminating";
const attributesClass = column("VolumeAttributesClass", text("spec.volumeAttributesClassName", "<unset>"));
const volumeMode = wide("VolumeMode", text("spec.volumeMode", "<unset>"));

function ifBound(cell: Cell): Cell {
  return (claim, nowMs) => (textAt(claim, "spec", "volumeName") === "" ? "" : cell(claim, nowMs));
}

function audiences(requests: unknown): string {
  return Array.isArray(requests) ? requests.map((one) => textAt(one, "audience")).join(",") : "<unset>";
}

const storage: Tables = {
  "/PersistentVolume": [
    name,
    column("Capacity", scalar("spec.capacity.storage", "0")),
    column("Access Modes", list("spec.accessModes", formatAccessModes)),
    column("Reclaim Policy", text("spec.persistentVolumeReclaimPolicy")),
    column("Status", volumePhase),
    column("Claim", ({ spec }) => namespacedName(at(spec, "claimRef"), "")),
    column("StorageClass", storageClass),
    attributesClass,
    column("Reason", text("status.reason")),
    age,
    volumeMode,
  ],
  "/PersistentVolumeClaim": [
    name,
    column("Status", volumePhase),
    column("Volume", text("spec.volumeName")),
    column("Capacity", ifBound(scalar("status.capacity.storage", "0"))),
    column("Access Modes", ifBound(list("status.accessModes", formatAccessModes))),
    column("StorageClass", storageClass),
    attributesClass,
    age,
    volumeMode,
  ],
  "storage.k8s.io/StorageClass": [
    className("storageclass"),
    column("Provisioner", text("provisioner")),
    column("ReclaimPolicy", text("reclaimPolicy", "Delete")),
    column("VolumeBindingMode", text("volumeBindingMode", "Immediate")),
    column("AllowVolumeExpansion", flag("allowVolumeExpansion")),
    age,
  ],
  "storage.k8s.io/VolumeAttributesClass": [name, column("DriverName", text("driverName")), age],
  "storage.k8s.io/VolumeAttachment": [
    name,
    { ...column("Attacher", text("spec.attacher")), format: "name" },
    column("PV", text("spec.source.persistentVolumeName")),
    column("Node", text("spec.nodeName")),
    toggle("Attached", flag("status.attached")),
    age,
  ],
  "storage.k8s.io/CSINode": [name, count("Drivers", length("spec.drivers")), age],
  "storage.k8s.io/CSIDriver": [
    name,
    toggle("AttachRequired", ({ spec }) => at(spec, "attachRequired") !== false),
    toggle("PodInfoOnMount", flag("spec.podInfoOnMount")),
    toggle("StorageCapacity", flag("spec.storageCapacity")),
    column("TokenRequests", read("spec.tokenRequests", audiences)),
    toggle("RequiresRepublish", flag("spec.requiresRepublish")),
    column("Modes", ({ spec }) => orNone(listAt(spec, "volumeLifecycleModes").join(","))),
    age,
  ],
  "storage.k8s.io/CSIStorageCapacity": [
    name,
    column("StorageClassName", text("storageClassName")),
    column("Capacity", scalar("capacity", "<unset>")),
  ],
};

const tables: Tables = { ...workloads, ...network, ...clusterKinds, ...configuration, ...storage };
const defaultTable = [name, column("Created At", ({ metadata }) => metadata.creationTimestamp, "date")];

/** The cells of a pod share one pass over its containers. */
const podPrinter: Printer = {
  columns: [
    ...["Name", "Ready", "Status", "Restarts", "Age"].map((title) => heading(title)),
    ...["IP", "Node", "Nominated Node", "Readiness Gates"].map((title) => heading(title, "string", 1)),
  ],
  cells: podCells,
};

export function builtinPrinter(group: string, kind: string): Printer {
  if (group === "" && kind === "Pod") return podPrinter;
  const fields = tables[`${group}/${kind}`] ?? defaultTable;
  return {
    columns: fields.map((field) => {
      const { cell: _, ...definition } = field;
      return definition;
    }),
    cells: (object, nowMs) => fields.map(({ cell }) => cell(object, nowMs)),
  };
}

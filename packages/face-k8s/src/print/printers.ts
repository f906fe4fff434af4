import { formatSelector } from "@revoada/workload";
import { at, listAt, mapAt, numberAt, textAt, type KubeObject, scalarText } from "../api/object.ts";
import { autoscalerTargets } from "./autoscaler.ts";
import {
  balancerAddresses,
  containerCells,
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

type Cells = (object: KubeObject, age: string, nowMs: number) => readonly unknown[];

function column(name: string, type = "string", priority = 0): Column {
  return { name, type, format: name === "Name" ? "name" : "", description: "", priority };
}

const wide = (name: string): Column => column(name, "string", 1);
const count = (name: string): Column => column(name, "integer");
const toggle = (name: string): Column => column(name, "boolean");

function printer(columns: readonly (string | Column)[], cells: Cells): Printer {
  return {
    columns: columns.map((one) => (typeof one === "string" ? column(one) : one)),
    cells: (object, nowMs) => cells(object, since(object.metadata.creationTimestamp, nowMs), nowMs),
  };
}

const name = (object: KubeObject): string => object.metadata.name ?? "";
const number = (object: unknown, ...path: readonly string[]): number => numberAt(object, path);
const selector = (object: unknown, ...path: readonly string[]): string =>
  orNone(formatSelector(mapAt(object, ...path)));

const ofContainers = [wide("Containers"), wide("Images")];
const ofTemplate = [...ofContainers, wide("Selector")];
const templateCells = (object: unknown): readonly unknown[] => [
  ...containerCells(at(object, "spec", "template")),
  selector(object, "spec", "selector"),
];
const replicas: Cells = (object, age) => [
  name(object),
  number(object, "spec", "replicas"),
  number(object, "status", "replicas"),
  number(object, "status", "readyReplicas"),
  age,
];
const readyOf = (object: unknown): string =>
  `${number(object, "status", "readyReplicas")}/${number(object, "spec", "replicas")}`;

function storageClassOf(object: KubeObject): string {
  return (
    object.metadata.annotations?.["volume.beta.kubernetes.io/storage-class"] ??
    textAt(object, "spec", "storageClassName")
  );
}

const workloads: Readonly<Record<string, Printer>> = {
  "/Pod": {
    columns: [
      ...["Name", "Ready", "Status", "Restarts", "Age"].map((one) => column(one)),
      ...["IP", "Node", "Nominated Node", "Readiness Gates"].map(wide),
    ],
    cells: podCells,
  },
  "/PodTemplate": printer(["Name", "Containers", "Images", "Pod Labels"], (object) => [
    name(object),
    ...containerCells(object["template"]),
    formatPairs(mapAt(object, "template", "metadata", "labels")),
  ]),
  "/ReplicationController": printer(
    ["Name", count("Desired"), count("Current"), count("Ready"), "Age", ...ofTemplate],
    (object, age, nowMs) => [
      ...replicas(object, age, nowMs),
      ...containerCells(at(object, "spec", "template")),
      formatPairs(mapAt(object, "spec", "selector")),
    ],
  ),
  "apps/ReplicaSet": printer(
    ["Name", count("Desired"), count("Current"), count("Ready"), "Age", ...ofTemplate],
    (object, age, nowMs) => [...replicas(object, age, nowMs), ...templateCells(object)],
  ),
  "autoscaling/Scale": printer(["Name", count("Desired"), count("Available"), "Age"], (object, age) => [
    name(object),
    number(object, "spec", "replicas"),
    number(object, "status", "replicas"),
    age,
  ]),
  "apps/Deployment": printer(["Name", "Ready", "Up-to-date", "Available", "Age", ...ofTemplate], (object, age) => [
    name(object),
    readyOf(object),
    number(object, "status", "updatedReplicas"),
    number(object, "status", "availableReplicas"),
    age,
    ...templateCells(object),
  ]),
  "apps/StatefulSet": printer(["Name", "Ready", "Age", ...ofContainers], (object, age) => [
    name(object),
    readyOf(object),
    age,
    ...containerCells(at(object, "spec", "template")),
  ]),
  "apps/DaemonSet": printer(
    [
      "Name",
      ...["Desired", "Current", "Ready", "Up-to-date", "Available"].map(count),
      "Node Selector",
      "Age",
      ...ofTemplate,
    ],
    (object, age) => [
      name(object),
      number(object, "status", "desiredNumberScheduled"),
      number(object, "status", "currentNumberScheduled"),
      number(object, "status", "numberReady"),
      number(object, "status", "updatedNumberScheduled"),
      number(object, "status", "numberAvailable"),
      formatPairs(mapAt(object, "spec", "template", "spec", "nodeSelector")),
      age,
      ...templateCells(object),
    ],
  ),
  "apps/ControllerRevision": printer(["Name", "Controller", "Revision", "Age"], (object, age) => {
    const owner = object.metadata.ownerReferences?.find(({ controller }) => controller === true);
    const group = owner?.apiVersion.includes("/") === true ? `.${owner.apiVersion.split("/")[0]}` : "";
    const controller = owner === undefined ? "<none>" : `${owner.kind.toLowerCase()}${group}/${owner.name}`;
    return [name(object), controller, number(object, "revision"), age];
  }),
  "batch/Job": printer(["Name", "Status", "Completions", "Duration", "Age", ...ofTemplate], (object, age, nowMs) => [
    name(object),
    jobStatus(object),
    jobCompletions(object),
    jobDuration(object, nowMs),
    age,
    ...templateCells(object),
  ]),
  "batch/CronJob": printer(
    ["Name", "Schedule", "Timezone", toggle("Suspend"), count("Active"), "Last Schedule", "Age", ...ofTemplate],
    (object, age, nowMs) => {
      const last = at(object, "status", "lastScheduleTime");
      const job = at(object, "spec", "jobTemplate");
      return [
        name(object),
        textAt(object, "spec", "schedule"),
        orNone(textAt(object, "spec", "timeZone")),
        at(object, "spec", "suspend") === true ? "True" : "False",
        listAt(object, "status", "active").length,
        last === undefined ? "<none>" : since(last, nowMs),
        age,
        ...templateCells(job),
      ];
    },
  ),
};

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

const network: Readonly<Record<string, Printer>> = {
  "/Service": printer(
    ["Name", "Type", "Cluster-IP", "External-IP", "Port(s)", "Age", wide("Selector")],
    (object, age) => [
      name(object),
      textAt(object, "spec", "type"),
      orNone(textAt(object, "spec", "clusterIPs", 0) || textAt(object, "spec", "clusterIP")),
      externalAddress(object),
      servicePorts(listAt(object, "spec", "ports")),
      age,
      formatPairs(mapAt(object, "spec", "selector")),
    ],
  ),
  "/Endpoints": printer(["Name", "Endpoints", "Age"], (object, age) => [name(object), endpointAddresses(object), age]),
  "discovery.k8s.io/EndpointSlice": printer(["Name", "AddressType", "Ports", "Endpoints", "Age"], (object, age) => {
    const ports = listAt(object, "ports").map((port) => scalarText(at(port, "port"), "*"));
    return [
      name(object),
      textAt(object, "addressType"),
      ports.length === 0 ? "<unset>" : firstOf(ports, 3),
      sliceEndpoints(object),
      age,
    ];
  }),
  "networking.k8s.io/Ingress": printer(["Name", "Class", "Hosts", "Address", "Ports", "Age"], (object, age) => {
    const hosts = listAt(object, "spec", "rules").map((rule) => textAt(rule, "host"));
    return [
      name(object),
      orNone(textAt(object, "spec", "ingressClassName")),
      firstOf(
        hosts.filter((host) => host !== ""),
        3,
      ) || "*",
      balancerAddresses(object["status"]),
      listAt(object, "spec", "tls").length === 0 ? "80" : "80, 443",
      age,
    ];
  }),
  "networking.k8s.io/IngressClass": printer(["Name", "Controller", "Parameters", "Age"], (object, age) => {
    const parameters = mapAt(object, "spec", "parameters");
    const group = textAt(parameters, "apiGroup");
    const isDefault = object.metadata.annotations?.["ingressclass.kubernetes.io/is-default-class"] === "true";
    const kind = `${textAt(parameters, "kind")}${group === "" ? "" : `.${group}`}`;
    return [
      `${name(object)}${isDefault ? " (default)" : ""}`,
      textAt(object, "spec", "controller"),
      parameters["kind"] === undefined ? "<none>" : `${kind}/${textAt(parameters, "name")}`,
      age,
    ];
  }),
  "networking.k8s.io/NetworkPolicy": printer(["Name", "Pod-Selector", "Age"], (object, age) => [
    name(object),
    selector(object, "spec", "podSelector"),
    age,
  ]),
  "networking.k8s.io/IPAddress": printer(["Name", "ParentRef"], (object) => {
    const parent = mapAt(object, "spec", "parentRef");
    const parts = ["resource", "namespace", "name"].map((part) => textAt(parent, part)).filter((part) => part !== "");
    return [name(object), orNone(parts.join("/"))];
  }),
  "networking.k8s.io/ServiceCIDR": printer(["Name", "CIDRs", "Age"], (object, age) => [
    name(object),
    listAt(object, "spec", "cidrs").join(","),
    age,
  ]),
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

function eventTimes(event: KubeObject, nowMs: number): { readonly first: string; readonly last: string } {
  const first = since(event["firstTimestamp"] ?? event["eventTime"], nowMs);
  const seen = at(event, "series", "lastObservedTime") ?? event["lastTimestamp"];
  return { first, last: typeof seen === "string" ? since(seen, nowMs) : first };
}

function eventSource(event: KubeObject): string {
  const component = textAt(event, "source", "component") || textAt(event, "reportingComponent");
  const host = textAt(event, "source", "host") || textAt(event, "reportingInstance");
  return host === "" ? component : `${component}, ${host}`;
}

const clusterKinds: Readonly<Record<string, Printer>> = {
  "/Node": printer(
    [
      ...["Name", "Status", "Roles", "Age", "Version"],
      ...["Internal-IP", "External-IP", "OS-Image", "Kernel-Version", "Container-Runtime"].map(wide),
    ],
    (object, age) => {
      const info = mapAt(object, "status", "nodeInfo");
      const architecture = textAt(info, "architecture");
      const kernel = textAt(info, "kernelVersion") || "<unknown>";
      return [
        name(object),
        nodeStatus(object),
        nodeRoles(object),
        age,
        textAt(info, "kubeletVersion"),
        nodeAddress(object, "InternalIP"),
        nodeAddress(object, "ExternalIP"),
        textAt(info, "osImage") || "<unknown>",
        architecture === "" ? kernel : `${kernel} (${architecture})`,
        textAt(info, "containerRuntimeVersion") || "<unknown>",
      ];
    },
  ),
  "/Event": printer(
    [
      ...["Last Seen", "Type", "Reason", "Object"],
      wide("Subobject"),
      wide("Source"),
      "Message",
      wide("First Seen"),
      wide("Count"),
      { ...column("Name"), priority: 1 },
    ],
    (object, _age, nowMs) => {
      const { first, last } = eventTimes(object, nowMs);
      const involved = mapAt(object, "involvedObject");
      const target = [textAt(involved, "kind").toLowerCase(), textAt(involved, "name")].filter((one) => one !== "");
      return [
        last,
        textAt(object, "type"),
        textAt(object, "reason"),
        target.join("/"),
        textAt(involved, "fieldPath"),
        eventSource(object),
        textAt(object, "message").trim(),
        first,
        number(object, "series", "count") || number(object, "count") || 1,
        name(object),
      ];
    },
  ),
  "/Namespace": printer(["Name", "Status", "Age"], (object, age) => [
    name(object),
    textAt(object, "status", "phase"),
    age,
  ]),
  "/ComponentStatus": printer(["Name", "Status", "Message", "Error"], (object) => {
    const [condition] = listAt(object, "conditions");
    const isHealthy = textAt(condition, "status") === "True";
    return [
      name(object),
      isHealthy ? "Healthy" : "Unhealthy",
      textAt(condition, "message"),
      textAt(condition, "error"),
    ];
  }),
  "/ResourceQuota": printer(["Name", "Request", "Limit", "Age"], (object, age) => [
    name(object),
    quotaUse(object["status"], (resource) => !resource.startsWith("limits.")),
    quotaUse(object["status"], (resource) => resource.startsWith("limits.")),
    age,
  ]),
  "certificates.k8s.io/CertificateSigningRequest": printer(
    ["Name", "Age", "SignerName", "Requestor", "RequestedDuration", "Condition"],
    (object, age) => {
      const types = listAt(object, "status", "conditions").map((one) => textAt(one, "type"));
      const decided = ["Denied", "Approved"].find((type) => types.includes(type)) ?? "Pending";
      const failed = types.includes("Failed") ? ",Failed" : "";
      const issued = textAt(object, "status", "certificate") === "" ? "" : ",Issued";
      const seconds = at(object, "spec", "expirationSeconds");
      return [
        name(object),
        age,
        orNone(textAt(object, "spec", "signerName")),
        textAt(object, "spec", "username"),
        typeof seconds === "number" ? formatSpan(seconds * 1000) : "<none>",
        `${decided}${failed}${issued}`,
      ];
    },
  ),
  "coordination.k8s.io/Lease": printer(["Name", "Holder", "Age"], (object, age) => [
    name(object),
    textAt(object, "spec", "holderIdentity"),
    age,
  ]),
  "node.k8s.io/RuntimeClass": printer(["Name", "Handler", "Age"], (object, age) => [
    name(object),
    textAt(object, "handler"),
    age,
  ]),
  "scheduling.k8s.io/PriorityClass": printer(
    ["Name", count("Value"), toggle("Global-Default"), "Age", "PreemptionPolicy"],
    (object, age) => [
      name(object),
      number(object, "value"),
      object["globalDefault"] === true,
      age,
      textAt(object, "preemptionPolicy"),
    ],
  ),
  "apiregistration.k8s.io/APIService": printer(["Name", "Service", "Available", "Age"], (object, age) => {
    const service = at(object, "spec", "service");
    const available = listAt(object, "status", "conditions").find((one) => textAt(one, "type") === "Available");
    const isUp = textAt(available, "status") === "True";
    return [
      name(object),
      service === undefined ? "Local" : `${textAt(service, "namespace")}/${textAt(service, "name")}`,
      isUp ? "True" : `False (${textAt(available, "reason")})`,
      age,
    ];
  }),
};

const configuration: Readonly<Record<string, Printer>> = {
  "/ConfigMap": printer(["Name", "Data", "Age"], (object, age) => [
    name(object),
    Object.keys(mapAt(object, "data")).length + Object.keys(mapAt(object, "binaryData")).length,
    age,
  ]),
  "/Secret": printer(["Name", "Type", "Data", "Age"], (object, age) => [
    name(object),
    textAt(object, "type"),
    Object.keys(mapAt(object, "data")).length,
    age,
  ]),
  "/ServiceAccount": printer(["Name", "Age"], (object, age) => [name(object), age]),
  ...Object.fromEntries(
    ["RoleBinding", "ClusterRoleBinding"].map((kind) => [
      `rbac.authorization.k8s.io/${kind}`,
      printer(["Name", "Role", "Age", ...["Users", "Groups", "ServiceAccounts"].map(wide)], (object, age) => [
        name(object),
        `${textAt(object, "roleRef", "kind")}/${textAt(object, "roleRef", "name")}`,
        age,
        ...["User", "Group", "ServiceAccount"].map((one) => subjectNames(listAt(object, "subjects"), one)),
      ]),
    ]),
  ),
  "autoscaling/HorizontalPodAutoscaler": printer(
    ["Name", "Reference", "Targets", "MinPods", "MaxPods", "Replicas", "Age"],
    (object, age) => [
      name(object),
      `${textAt(object, "spec", "scaleTargetRef", "kind")}/${textAt(object, "spec", "scaleTargetRef", "name")}`,
      autoscalerTargets(object),
      scalarText(at(object, "spec", "minReplicas"), "<unset>"),
      number(object, "spec", "maxReplicas"),
      number(object, "status", "currentReplicas"),
      age,
    ],
  ),
  "policy/PodDisruptionBudget": printer(
    ["Name", "Min Available", "Max Unavailable", count("Allowed Disruptions"), "Age"],
    (object, age) => [
      name(object),
      scalarText(at(object, "spec", "minAvailable"), "N/A"),
      scalarText(at(object, "spec", "maxUnavailable"), "N/A"),
      number(object, "status", "disruptionsAllowed"),
      age,
    ],
  ),
  ...Object.fromEntries(
    ["MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"].map((kind) => [
      `admissionregistration.k8s.io/${kind}`,
      printer(["Name", count("Webhooks"), "Age"], (object, age) => [
        name(object),
        listAt(object, "webhooks").length,
        age,
      ]),
    ]),
  ),
  ...Object.fromEntries(
    [
      ["ValidatingAdmissionPolicy", "Validations"],
      ["MutatingAdmissionPolicy", "Mutations"],
    ].map(([kind, rules = ""]) => [
      `admissionregistration.k8s.io/${kind}`,
      printer(["Name", count(rules), "ParamKind", "Age"], (object, age) => {
        const parameter = mapAt(object, "spec", "paramKind");
        const type = `${textAt(parameter, "apiVersion")}/${textAt(parameter, "kind")}`;
        return [name(object), listAt(object, "spec", rules.toLowerCase()).length, type === "/" ? "<unset>" : type, age];
      }),
    ]),
  ),
  ...Object.fromEntries(
    ["ValidatingAdmissionPolicyBinding", "MutatingAdmissionPolicyBinding"].map((kind) => [
      `admissionregistration.k8s.io/${kind}`,
      printer(["Name", "PolicyName", "ParamRef", "Age"], (object, age) => {
        const reference = mapAt(object, "spec", "paramRef");
        const parameter = `${textAt(reference, "namespace") || "*"}/${textAt(reference, "name")}`;
        const shown = textAt(reference, "name") === "" ? "<unset>" : parameter;
        return [name(object), textAt(object, "spec", "policyName"), shown, age];
      }),
    ]),
  ),
};

const storage: Readonly<Record<string, Printer>> = {
  "/PersistentVolume": printer(
    [
      ...["Name", "Capacity", "Access Modes", "Reclaim Policy", "Status", "Claim", "StorageClass"],
      ...["VolumeAttributesClass", "Reason", "Age"],
      wide("VolumeMode"),
    ],
    (object, age) => {
      const claim = at(object, "spec", "claimRef");
      return [
        name(object),
        scalarText(at(object, "spec", "capacity", "storage"), "0"),
        formatAccessModes(listAt(object, "spec", "accessModes")),
        textAt(object, "spec", "persistentVolumeReclaimPolicy"),
        object.metadata.deletionTimestamp === undefined ? textAt(object, "status", "phase") : "Terminating",
        claim === undefined ? "" : `${textAt(claim, "namespace")}/${textAt(claim, "name")}`,
        storageClassOf(object),
        textAt(object, "spec", "volumeAttributesClassName") || "<unset>",
        textAt(object, "status", "reason"),
        age,
        textAt(object, "spec", "volumeMode") || "<unset>",
      ];
    },
  ),
  "/PersistentVolumeClaim": printer(
    [
      ...["Name", "Status", "Volume", "Capacity", "Access Modes", "StorageClass", "VolumeAttributesClass", "Age"],
      wide("VolumeMode"),
    ],
    (object, age) => {
      const volume = textAt(object, "spec", "volumeName");
      return [
        name(object),
        object.metadata.deletionTimestamp === undefined ? textAt(object, "status", "phase") : "Terminating",
        volume,
        volume === "" ? "" : scalarText(at(object, "status", "capacity", "storage"), "0"),
        volume === "" ? "" : formatAccessModes(listAt(object, "status", "accessModes")),
        storageClassOf(object),
        textAt(object, "spec", "volumeAttributesClassName") || "<unset>",
        age,
        textAt(object, "spec", "volumeMode") || "<unset>",
      ];
    },
  ),
  "storage.k8s.io/StorageClass": printer(
    ["Name", "Provisioner", "ReclaimPolicy", "VolumeBindingMode", "AllowVolumeExpansion", "Age"],
    (object, age) => {
      const isDefault = object.metadata.annotations?.["storageclass.kubernetes.io/is-default-class"] === "true";
      return [
        `${name(object)}${isDefault ? " (default)" : ""}`,
        textAt(object, "provisioner"),
        textAt(object, "reclaimPolicy") || "Delete",
        textAt(object, "volumeBindingMode") || "Immediate",
        object["allowVolumeExpansion"] === true,
        age,
      ];
    },
  ),
  "storage.k8s.io/VolumeAttributesClass": printer(["Name", "DriverName", "Age"], (object, age) => [
    name(object),
    textAt(object, "driverName"),
    age,
  ]),
  "storage.k8s.io/VolumeAttachment": printer(
    ["Name", { ...column("Attacher"), format: "name" }, "PV", "Node", toggle("Attached"), "Age"],
    (object, age) => [
      name(object),
      textAt(object, "spec", "attacher"),
      textAt(object, "spec", "source", "persistentVolumeName"),
      textAt(object, "spec", "nodeName"),
      at(object, "status", "attached") === true,
      age,
    ],
  ),
  "storage.k8s.io/CSINode": printer(["Name", count("Drivers"), "Age"], (object, age) => [
    name(object),
    listAt(object, "spec", "drivers").length,
    age,
  ]),
  "storage.k8s.io/CSIDriver": printer(
    [
      "Name",
      ...["AttachRequired", "PodInfoOnMount", "StorageCapacity"].map(toggle),
      "TokenRequests",
      toggle("RequiresRepublish"),
      "Modes",
      "Age",
    ],
    (object, age) => {
      const tokens = at(object, "spec", "tokenRequests");
      return [
        name(object),
        at(object, "spec", "attachRequired") !== false,
        at(object, "spec", "podInfoOnMount") === true,
        at(object, "spec", "storageCapacity") === true,
        Array.isArray(tokens) ? tokens.map((one) => textAt(one, "audience")).join(",") : "<unset>",
        at(object, "spec", "requiresRepublish") === true,
        orNone(listAt(object, "spec", "volumeLifecycleModes").join(",")),
        age,
      ];
    },
  ),
  "storage.k8s.io/CSIStorageCapacity": printer(["Name", "StorageClassName", "Capacity"], (object) => [
    name(object),
    textAt(object, "storageClassName"),
    scalarText(object["capacity"], "<unset>"),
  ]),
};

/** By storage group and kind. */
const printers: Readonly<Record<string, Printer>> = {
  ...workloads,
  ...network,
  ...clusterKinds,
  ...configuration,
  ...storage,
};

/** The default columns. */
const plainPrinter: Printer = {
  columns: [column("Name"), column("Created At", "date")],
  cells: (object) => [name(object), object.metadata.creationTimestamp],
};

export function builtinPrinter(group: string, kind: string): Printer {
  return printers[`${group}/${kind}`] ?? plainPrinter;
}

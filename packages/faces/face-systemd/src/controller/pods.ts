import type { AgentAccess, ClusterNodes, RunLimits, RunProcess } from "@revoada/fabric";
import { isolationAnnotation, isRefusedPod, uuidOf } from "@revoada/workload/internal/controller";
import {
  conditionOf,
  type ConfigMap,
  isPodFinished,
  type NodeSelectorRequirement,
  type PodAffinityTerm,
  processAnnotation,
  singletonAnnotation,
  timestamp,
} from "@revoada/workload/internal/objects";
import { pendingPod, type Pod, type PodSpec } from "@revoada/workload/objects";
import { companionsOf, ownerOf } from "../core/placement.ts";
import type { PodEnd } from "../core/pod-events.ts";
import type { ShimLink } from "../core/shim-link.ts";
import type { UnitTable } from "../core/unit-table.ts";
import type { Unit } from "../core/unit.ts";
import { apiVersion, digest, group, labelOf, objectRef, unitLabel } from "../names.ts";
import type { OpenRelay } from "../shim/client.ts";
import { explainStartFailure, relayCommand, shimCommand, shimEnvironment } from "../shim/scripts.ts";
import { uidOf } from "../store.ts";

export const namespace = "default";
const podIdLabel = "systemd.revoada.dev/id";
const container = "unit";
/** The shim and the relay count against the pod's limits. */
const overhead = { bytes: 6 << 20, processes: 3 };

/** Selects the pods of a Unit object. */
export function selectorOf(objectName: string): Record<string, string> {
  return { [`${group}/unit`]: unitLabel(objectName) };
}

/** The id of the shim that a pod runs; empty for other pods. An API server chooses uids itself, so its users cannot forge one. */
export function idOf({ metadata: { labels, uid } }: Pod): string {
  const id = labels?.[podIdLabel] ?? "";
  return /^[\da-f]{32}$/.test(id) && uid === uuidOf(Buffer.from(id, "hex")) ? id : "";
}

export function podName(unit: string, { id }: Pick<ShimLink, "id">): string {
  return `${labelOf(unit)}-${id.slice(0, 8)}`;
}

/** Named by its content, so that pods keep the version with which they were created. */
export function shimConfigMap(): ConfigMap & { readonly immutable: true } {
  const data = shimEnvironment();
  const name = `systemd-shim-${digest(JSON.stringify(data)).slice(0, 10)}`;
  return { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace }, data, immutable: true };
}

export function limitsOf({ settings: { MemoryMax, CPUQuota, CPUWeight } }: Unit): RunLimits {
  return {
    ...(MemoryMax === Infinity ? {} : { memoryBytes: MemoryMax + overhead.bytes }),
    ...(CPUQuota === Infinity ? {} : { cpuMillis: Math.ceil(CPUQuota * 10) }),
    // A pod without a request counts as 100 millicores, and the default weight is 100.
    ...(CPUWeight === Infinity ? {} : { cpuRequestMillis: Math.min(CPUWeight, 1000, Math.ceil(CPUQuota * 10)) }),
  };
}

export function processOf(table: UnitTable, unit: Unit): RunProcess {
  const { User, Group } = ownerOf(table, unit);
  const { TasksMax } = unit.settings;
  return {
    ...(User === "" ? {} : { user: User }),
    ...(Group === "" ? {} : { group: Group }),
    ...(TasksMax === Infinity ? {} : { maxProcesses: TasksMax + overhead.processes }),
  };
}

/** Enough for `ExecStop=` and the signals after it. */
export function graceSecondsOf({ settings }: Unit): number {
  return Math.ceil(Math.min(2 * settings.TimeoutStopSec, 3_600_000) / 1000) + 5;
}

function affinityOf(
  table: UnitTable,
  unit: Unit,
  labels: Readonly<Record<string, string>>,
  currentNode: string | undefined,
): NonNullable<PodSpec["affinity"]> {
  const term = (label: string, topologyKey = "kubernetes.io/hostname"): PodAffinityTerm => ({
    labelSelector: { matchLabels: { [`${group}/${label}`]: labels[`${group}/${label}`] ?? "" } },
    topologyKey,
  });
  const matchExpressions = companionsOf(table, unit)
    .flatMap(({ settings }): NodeSelectorRequirement[] => [
      { key: "kubernetes.io/hostname", operator: "In", values: settings.Nodes },
      { key: "topology.kubernetes.io/zone", operator: "In", values: settings.Zones },
    ])
    .filter(({ values = [] }) => values.length > 0);
  const podAntiAffinity = {
    requiredDuringSchedulingIgnoredDuringExecution: [term("replica-set")],
    preferredDuringSchedulingIgnoredDuringExecution: [
      { weight: 100, podAffinityTerm: term("replica-set", "topology.kubernetes.io/zone") },
    ],
  };
  const stay = {
    matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In" as const, values: [currentNode ?? ""] }],
  };
  const nodeAffinity = {
    ...(matchExpressions.length > 0 && {
      requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] },
    }),
    ...(currentNode !== undefined && {
      preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference: stay }],
    }),
  };
  return {
    podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term("group")] },
    ...(unit.settings.Replicas > 1 ? { podAntiAffinity } : {}),
    ...(Object.keys(nodeAffinity).length > 0 ? { nodeAffinity } : {}),
  };
}

/** The pod of a unit. `table` has all unit files loaded. A pod that replaces a running one prefers its `currentNode`, where the unit has its files. */
export function newPod(
  table: UnitTable,
  unit: Unit,
  link: Pick<ShimLink, "id" | "group">,
  options: { readonly configMap: string; readonly nowMs: number; readonly currentNode?: string | undefined },
): Pod {
  const owner = objectRef("Unit", unit.name);
  const first = unit.source.replica?.of ?? unit.name;
  const labels = {
    [podIdLabel]: link.id,
    ...selectorOf(owner.name),
    [`${group}/group`]: link.group,
    [`${group}/replica-set`]: digest(first).slice(0, 16),
  };
  const { memoryBytes, cpuMillis, cpuRequestMillis = 0 } = limitsOf(unit);
  const resources = {
    limits: {
      ...(memoryBytes === undefined ? {} : { memory: String(memoryBytes) }),
      ...(cpuMillis === undefined ? {} : { cpu: `${cpuMillis}m` }),
    },
    // Limits of systemd reserve nothing, but requests default to the limits.
    requests: {
      memory: "0",
      ...(cpuMillis === undefined && cpuRequestMillis === 0
        ? {}
        : { cpu: `${cpuRequestMillis || Math.min(cpuMillis ?? 0, 100)}m` }),
    },
  };
  const env = [
    { name: "SHIM_POD", value: link.id },
    { name: "SHIM_UNIT", value: unit.name },
    { name: "REVOADA_NODE", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } },
  ];
  return pendingPod({
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name: podName(unit.name, link),
      namespace,
      uid: uuidOf(Buffer.from(link.id, "hex")),
      creationTimestamp: timestamp(options.nowMs),
      labels,
      annotations: {
        [singletonAnnotation]: String(unit.settings.Singleton),
        [processAnnotation]: JSON.stringify(processOf(table, unit)),
        ...(Object.keys(unit.isolation).length === 0 ? {} : { [isolationAnnotation]: JSON.stringify(unit.isolation) }),
      },
      ownerReferences: [{ apiVersion, kind: "Unit", name: owner.name, uid: uidOf(owner), controller: true }],
    },
    spec: {
      restartPolicy: "Never",
      // Users of the namespace could otherwise set variables of the shim by creating Services.
      enableServiceLinks: false,
      terminationGracePeriodSeconds: graceSecondsOf(unit),
      affinity: affinityOf(table, unit, labels, options.currentNode),
      containers: [
        {
          name: container,
          command: shimCommand,
          env,
          envFrom: [{ configMapRef: { name: options.configMap } }],
          resources,
        },
      ],
    },
  });
}

/** Why a pod can no longer serve its unit, if so. */
export function endOf(pod: Pod | undefined, link: ShimLink): PodEnd | undefined {
  if (pod === undefined) return { cause: "lost", message: "its pod was deleted, or lost with its node" };
  const { terminated, waiting } = pod.status?.containerStatuses?.[0]?.state ?? {};
  if (waiting?.reason?.endsWith("Error") === true && !/configmap/.test(waiting.message ?? ""))
    return { cause: "refused", message: explainStartFailure(waiting.message ?? waiting.reason) };
  if (!isPodFinished(pod)) return undefined;
  if (isRefusedPod(pod)) return { cause: "refused", message: pod.status?.message ?? "" };
  const message = terminated?.message ?? `pod ${pod.metadata.name} ended: ${terminated?.reason ?? pod.status?.reason}`;
  if (terminated?.reason === "OOMKilled") return { cause: "out-of-memory", message };
  const wasStopped = terminated?.exitCode === 0 || terminated?.exitCode === 137 || terminated?.exitCode === 143;
  return link.phase === "pending" && !wasStopped
    ? { cause: "refused", message: explainStartFailure(message) }
    : { cause: "lost", message };
}

export const isIsolationNote = (note: string): boolean => /^not (enforced|granted)/.test(note);

/** What the pod's node says that it does not enforce. */
export function isolationNotesOf(pod: Pod | undefined): readonly string[] {
  return (pod?.status?.message ?? "").split("; ").filter(isIsolationNote);
}

/** What a pod on a lost node waits for. */
export function outageOf(pod: Pod | undefined): string | undefined {
  const { reason, message } = conditionOf(pod?.status?.conditions, "Ready") ?? {};
  if (reason !== "NodeLost" && reason !== "WaitingForSessionEnd") return undefined;
  return message ?? `node ${pod?.spec.nodeName} does not answer`;
}

export function relayTo(
  { agents, nodes }: { readonly agents: AgentAccess; readonly nodes: ClusterNodes },
  nodeName: string,
  name: string,
): OpenRelay {
  return async (signal) => {
    const node = nodes.list().find((one) => one.name === nodeName);
    if (node === undefined) throw new Error(`node ${nodeName} is not a member`);
    const call = {
      verb: "exec",
      pod: { namespace, name },
      container,
      command: relayCommand,
      stdin: true,
      tty: false,
    } as const;
    return agents.open(node.id, call, { user: { name: "system:systemd", groups: ["system:masters"] }, signal });
  };
}

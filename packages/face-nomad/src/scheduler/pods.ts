// The pod of an allocation, and the annotations through which the controller and the pod's worker talk.
import {
  type Container,
  pendingPod,
  type Pod,
  type PodSpec,
  singletonAnnotation,
  unreachableTaint,
  workerAnnotation,
} from "@revoada/workload";
import { type Fields, own } from "../decode.ts";
import { disconnectOf } from "../job/disconnect.ts";
import { driverConfig } from "../job/driver-config.ts";
import { interpolate, runtimeOf } from "../job/spec.ts";
import type { Task, TaskGroup } from "../job/types.ts";
import { apiGroup, apiVersion, objectName, scoped } from "../names.ts";
import type { AllocatedPort, Allocation, ClientStatus, TaskState } from "../state/records.ts";
import type { State } from "../state/state.ts";
import { recordUid, schemas, secretName } from "../state/tables.ts";
import type { Transaction } from "../state/transaction.ts";
import { isoTime, second, toMs } from "../time.ts";
import { coreMHz } from "./nodes.ts";

/** Set by the controller to `graceful`, or to `now` to skip shutdown delays. The pod stays, with its logs and files. */
export const stopAnnotation: string = `${apiGroup}/stop`;
/** Changed by the controller after an update in place. */
export const versionAnnotation: string = `${apiGroup}/job-version`;
/** Set by the worker: a {@link Report} as JSON. */
export const reportAnnotation: string = `${apiGroup}/report`;

export interface Report {
  readonly tasks: Fields<TaskState>;
  readonly checksPass: boolean;
}

export function reportOf(pod: Pod | undefined): Report | undefined {
  const text = pod?.metadata.annotations?.[reportAnnotation];
  return text === undefined ? undefined : (JSON.parse(text) as Report);
}

export function clientStatusOf(tasks: Fields<TaskState>): ClientStatus {
  const states = Object.values(tasks);
  if (states.every(({ State: state }) => state === "dead"))
    return states.some(({ Failed }) => Failed) ? "failed" : "complete";
  return states.some(({ State: state }) => state === "running") ? "running" : "pending";
}

export function podOf(state: State, allocation: Allocation): Pod | undefined {
  const pod = state.get("pods", scoped(allocation.Namespace, allocation.podName));
  return pod?.metadata.uid === allocation.ID ? pod : undefined;
}

export function annotatePod(tx: Transaction, allocation: Allocation, key: string, value: string): void {
  const pod = podOf(tx, allocation);
  if (pod !== undefined)
    tx.patch("pods", pod, {
      metadata: { ...pod.metadata, annotations: { ...pod.metadata.annotations, [key]: value } },
    });
}

export function cpuMHzOf({ Resources }: Task): number {
  return Resources.CPU + Resources.Cores * coreMHz;
}

/** The variables that a task may always read. */
export function taskVariablePaths(job: string, group: string, task: string): readonly string[] {
  return [[], [job], [job, group], [job, group, task]].map((parts) => ["nomad/jobs", ...parts].join("/"));
}

function usesHostNetwork(group: TaskGroup): boolean {
  return runtimeOf(group) === "process" || group.Tasks.some((task) => driverConfig(task).network_mode === "host");
}

/** The port that a task listens on. */
export function innerPort(group: TaskGroup, { Label, Value, To }: AllocatedPort): number {
  const [mapped] = group.Tasks.flatMap((task) => driverConfig(task).port_map).flatMap(
    (ports) => own(ports, Label) ?? [],
  );
  return mapped ?? (To > 0 ? To : Value);
}

function containerOf(task: Task): Container {
  const { image, command, args } = driverConfig(task);
  return {
    name: objectName(task.Name),
    ...(task.Driver === "docker" ? { image } : { command: [command, ...args] }),
    resources: {
      requests: { cpu: `${Math.round((cpuMHzOf(task) * 1e6) / coreMHz)}u`, memory: `${task.Resources.MemoryMB}Mi` },
    },
  };
}

/** The containers of a group share one host name, resolver and hosts file. */
function nameResolution(group: TaskGroup, values: Fields<string>): Partial<PodSpec> {
  const expand = (text: string): string => interpolate(text, values);
  const configs = group.Tasks.map(driverConfig);
  const { DNS, Hostname } = group.Networks[0] ?? {};
  const hostname = Hostname || configs.find((config) => config.hostname !== "")?.hostname;
  const nameservers = [...(DNS?.Servers ?? []), ...configs.flatMap((config) => config.dns_servers)].map(expand);
  const hosts = configs.flatMap((config) => config.extra_hosts).map((entry) => expand(entry).split(":"));
  return {
    ...(hostname === undefined ? {} : { hostname: expand(hostname) }),
    ...(nameservers.length === 0 ? {} : { dnsPolicy: "None" }),
    dnsConfig: {
      nameservers,
      searches: DNS?.Searches.map(expand) ?? [],
      options: DNS?.Options.map((name) => ({ name })) ?? [],
    },
    hostAliases: hosts.map(([name = "", ...address]) => ({ ip: address.join(":"), hostnames: [name] })),
  };
}

/** The pod stays on a lost node: until `stop_on_client_after` has passed, or else until the controller deletes it. */
export function tolerationsOf(group: TaskGroup | undefined): NonNullable<PodSpec["tolerations"]> {
  const { StopOnClientAfter } = disconnectOf(group);
  const limit = StopOnClientAfter > 0 ? { tolerationSeconds: Math.ceil(StopOnClientAfter / second) } : {};
  return [{ key: unreachableTaint, operator: "Exists", effect: "NoExecute", ...limit }];
}

/** `rootJob`: the id of the job, or of its parent. `values`: what interpolations can refer to. */
export function newPod(allocation: Allocation, group: TaskGroup, rootJob: string, values: Fields<string>): Pod {
  const { ID, Namespace, JobID } = allocation;
  const { kind } = schemas.allocations;
  const hostNetwork = usesHostNetwork(group);
  const ports = allocation.ports.flatMap((port) =>
    (["TCP", "UDP"] as const).map((protocol) => ({
      protocol,
      hostPort: port.Value,
      containerPort: hostNetwork ? port.Value : innerPort(group, port),
    })),
  );
  // A worker-only node can decrypt only the Secrets that its pods refer to.
  const variables = new Set(
    group.Tasks.filter((task) => task.Templates.length > 0).flatMap((task) =>
      taskVariablePaths(rootJob, group.Name, task.Name),
    ),
  );
  const stopNs = group.Tasks.reduce(
    (sum, task) => sum + task.KillTimeout + task.ShutdownDelay,
    group.ShutdownDelay ?? 0,
  );
  return pendingPod({
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name: allocation.podName,
      namespace: Namespace,
      uid: ID,
      creationTimestamp: isoTime(toMs(allocation.CreateTime)).replace(/\.\d+/, ""),
      labels: { [`${apiGroup}/job`]: objectName(JobID), [`${apiGroup}/group`]: objectName(group.Name) },
      annotations: {
        [workerAnnotation]: "nomad",
        [versionAnnotation]: String(allocation.JobVersion),
        ...(disconnectOf(group).StopOnClientAfter > 0 ? { [singletonAnnotation]: "true" } : {}),
      },
      ownerReferences: [{ apiVersion, kind, name: ID, uid: recordUid(kind, ID), controller: true }],
    },
    spec: {
      nodeName: allocation.NodeName,
      runtimeClassName: runtimeOf(group),
      hostNetwork,
      restartPolicy: "Never",
      tolerations: tolerationsOf(group),
      ...(runtimeOf(group) === "cri" ? nameResolution(group, values) : {}),
      automountServiceAccountToken: false,
      terminationGracePeriodSeconds: Math.max(30, Math.ceil(stopNs / second)),
      containers: group.Tasks.map((task, index) => ({ ...containerOf(task), ...(index === 0 ? { ports } : {}) })),
      volumes: [...variables].map((path, index) => ({
        name: `variable-${index}`,
        secret: { secretName: secretName("variable", scoped(Namespace, path)), optional: true },
      })),
    },
  });
}

// The pod of an allocation, and the annotations through which the controller and the pod's worker talk.
import { posix } from "node:path";
import { capabilityName, shapeFault } from "@revoada/workload/internal/controller";
import {
  type Container,
  singletonAnnotation,
  singletonGroupAnnotation,
  unreachableTaint,
  workerAnnotation,
} from "@revoada/workload/internal/objects";
import { pendingPod, type Pod, type PodSpec } from "@revoada/workload/objects";
import { type Fields, own } from "../decode.ts";
import { disconnectOf } from "../job/disconnect.ts";
import { driverConfig } from "../job/driver-config.ts";
import { interpolate, interpolator, numericUser, runtimeOf } from "../job/spec.ts";
import type { Task, TaskGroup } from "../job/types.ts";
import { claimName, claimRequests, hasExclusiveClaim, isClaim, isSoleWriter } from "../job/volumes.ts";
import { apiGroup, apiVersion, objectName, scoped } from "../names.ts";
import type { AllocatedPort, Allocation, ClientNode, ClientStatus, TaskState } from "../state/records.ts";
import { taskStates } from "../state/row-shapes.ts";
import type { State } from "../state/state.ts";
import { recordUid, schemas, secretName } from "../state/tables.ts";
import type { Transaction } from "../state/transaction.ts";
import { isoTime, second, toMs } from "../time.ts";
import { coreMHz } from "./nodes.ts";

/** Set by the controller to `graceful`, or to `now` to skip shutdown delays. The pod stays, with its logs and files. */
export const stopAnnotation: string = `${apiGroup}/stop`;
/** Changed by the controller after an update in place. */
export const versionAnnotation: string = `${apiGroup}/job-version`;
/** Set by the controller when the node has got another address. */
export const addressAnnotation: string = `${apiGroup}/address`;
/** Set by the worker: a {@link Report} as JSON. */
export const reportAnnotation: string = `${apiGroup}/report`;

export interface Report {
  readonly tasks: Fields<TaskState>;
  readonly checksPass: boolean;
}

export function reportOf(pod: Pod | undefined): Report | undefined {
  try {
    const report = JSON.parse(pod?.metadata.annotations?.[reportAnnotation] ?? "null") as Report | null;
    return report !== null && shapeFault(taskStates, report.tasks) === undefined ? report : undefined;
  } catch {
    // The worker writes it again.
    return undefined;
  }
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

export function usesHostNetwork(group: TaskGroup): boolean {
  return runtimeOf(group) === "process" || group.Tasks.some((task) => driverConfig(task).network_mode === "host");
}

/** The port that a task listens on. */
export function innerPort(group: TaskGroup, { Label, Value, To }: AllocatedPort): number {
  const [mapped] = group.Tasks.flatMap((task) => driverConfig(task).port_map).flatMap(
    (ports) => own(ports, Label) ?? [],
  );
  return mapped ?? (To > 0 ? To : Value);
}

/** What the pod of a group depends on, besides the group. */
export interface PodFacts {
  readonly allocation: Pick<
    Allocation,
    | "ID"
    | "Namespace"
    | "JobID"
    | "JobVersion"
    | "NodeName"
    | "CreateTime"
    | "podName"
    | "ports"
    | "slot"
    | "mayOversubscribe"
  >;
  /** The id of the job, or of its parent. */
  readonly rootJob: string;
  readonly hostVolumes: ClientNode["HostVolumes"];
  /** What interpolations can refer to. */
  readonly valuesOf: (task?: Task) => Fields<string>;
}

function securityContextOf(task: Task): NonNullable<Container["securityContext"]> {
  const { cap_add, cap_drop, readonly_rootfs } = driverConfig(task);
  const user = numericUser(task.User);
  return {
    ...(user && { runAsUser: user.uid, runAsNonRoot: user.uid !== 0 }),
    ...(readonly_rootfs ? { readOnlyRootFilesystem: true } : {}),
    ...(task.Driver === "docker" ? { seccompProfile: { type: "RuntimeDefault" } } : {}),
    ...(cap_add.length + cap_drop.length === 0
      ? {}
      : { capabilities: { add: cap_add.map(capabilityName), drop: cap_drop.map(capabilityName) } }),
  };
}

function hostVolumeName(name: string): string {
  return objectName(`host-${name}`);
}

function claimVolumeName(group: TaskGroup, name: string): string {
  return `claim-${Object.keys(group.Volumes).indexOf(name)}`;
}

export function claimVolumes(group: TaskGroup, slot: number): NonNullable<PodSpec["volumes"]> {
  return Object.entries(group.Volumes)
    .filter(([, request]) => isClaim(request))
    .map(([name, request]) => ({
      name: claimVolumeName(group, name),
      persistentVolumeClaim: { claimName: claimName(request, slot), readOnly: request.ReadOnly },
    }));
}

/** Describes to admission what the worker's `Sandbox` will start. */
function containerOf(group: TaskGroup, task: Task, { allocation, valuesOf }: PodFacts): Container {
  const { image, entrypoint, command, args, cpu_hard_limit } = driverConfig(task);
  const { MemoryMB, MemoryMaxMB } = task.Resources;
  const values = valuesOf(task);
  const words = [...(command === "" ? [] : [command]), ...args];
  const cpu = `${Math.round((cpuMHzOf(task) * 1e6) / coreMHz)}u`;
  return {
    name: objectName(task.Name),
    ...(task.Driver === "docker"
      ? { image: interpolate(image, values), command: entrypoint, args: words }
      : { command: words }),
    resources: {
      requests: { cpu, memory: `${MemoryMB}Mi` },
      limits: {
        ...(task.Driver === "raw_exec"
          ? {}
          : { memory: `${(allocation.mayOversubscribe && MemoryMaxMB) || MemoryMB}Mi` }),
        ...(cpu_hard_limit ? { cpu } : {}),
      },
    },
    securityContext: securityContextOf(task),
    volumeMounts: task.VolumeMounts.map(({ Volume, Destination, ReadOnly }) => ({
      ...(isClaim(own(group.Volumes, Volume))
        ? { name: claimVolumeName(group, Volume), mountPath: posix.resolve("/", interpolate(Destination, values)) }
        : { name: hostVolumeName(Volume), mountPath: Destination }),
      readOnly: ReadOnly,
    })),
  };
}

/** The containers of a group share one host name, resolver and hosts file. */
function nameResolution(group: TaskGroup, values: Fields<string>): Partial<PodSpec> {
  const expand = interpolator(values);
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

/** True if an allocation must never run beside its replacement. */
export function isSingleton(group: TaskGroup | undefined): boolean {
  return disconnectOf(group).StopOnClientAfter > 0 || hasExclusiveClaim(group);
}

/** Makes a writer wait for an earlier one that may still run although its pod is gone, as after `lost_after`. A shared volume has no other fence. */
function writerGroupOf(group: TaskGroup, slot: number): Fields<string> {
  const [first] = claimRequests(group)
    .filter(isSoleWriter)
    .map((request) => claimName(request, slot))
    .toSorted();
  return first === undefined ? {} : { [singletonGroupAnnotation]: `claim/${first}` };
}

/** The pod stays on a lost node: until `stop_on_client_after` has passed, or else until the controller deletes it. */
export function tolerationsOf(group: TaskGroup | undefined): NonNullable<PodSpec["tolerations"]> {
  const { StopOnClientAfter, Replace } = disconnectOf(group);
  // The cluster decides, as for any pod with such a volume: it knows whether the data can move.
  if (hasExclusiveClaim(group) && StopOnClientAfter === 0 && Replace) return [];
  const limit = StopOnClientAfter > 0 ? { tolerationSeconds: Math.ceil(StopOnClientAfter / second) } : {};
  return [{ key: unreachableTaint, operator: "Exists", effect: "NoExecute", ...limit }];
}

function volumesOf(group: TaskGroup, { allocation, rootJob, hostVolumes }: PodFacts): NonNullable<PodSpec["volumes"]> {
  // A worker-only node can decrypt only the Secrets that its pods refer to.
  const variables = new Set(
    group.Tasks.filter((task) => task.Templates.length > 0 || task.Secrets !== undefined).flatMap((task) =>
      taskVariablePaths(rootJob, group.Name, task.Name),
    ),
  );
  return [
    ...[...variables].map((path, index) => ({
      name: `variable-${index}`,
      secret: { secretName: secretName("variable", scoped(allocation.Namespace, path)), optional: true },
    })),
    ...claimVolumes(group, allocation.slot),
    ...Object.entries(group.Volumes)
      .filter(([, request]) => !isClaim(request))
      .map(([name, { Source }]) => ({
        name: hostVolumeName(name),
        hostPath: { path: own(hostVolumes, Source)?.Path ?? "/" },
      })),
  ];
}

export function newPod(group: TaskGroup, facts: PodFacts): Pod {
  const { allocation, valuesOf } = facts;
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
        ...(isSingleton(group) ? { [singletonAnnotation]: "true" } : {}),
        ...writerGroupOf(group, allocation.slot),
      },
      ownerReferences: [{ apiVersion, kind, name: ID, uid: recordUid(kind, ID), controller: true }],
    },
    spec: {
      nodeName: allocation.NodeName,
      runtimeClassName: runtimeOf(group),
      hostNetwork,
      restartPolicy: "Never",
      tolerations: tolerationsOf(group),
      ...(runtimeOf(group) === "cri" ? nameResolution(group, valuesOf()) : {}),
      automountServiceAccountToken: false,
      terminationGracePeriodSeconds: Math.max(30, Math.ceil(stopNs / second)),
      containers: group.Tasks.map((task, index) => ({
        ...containerOf(group, task, facts),
        ...(index === 0 ? { ports } : {}),
      })),
      volumes: volumesOf(group, facts),
    },
  });
}

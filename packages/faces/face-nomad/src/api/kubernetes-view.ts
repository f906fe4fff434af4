// Shows each Kubernetes Deployment as a read-only service job, and its pods as allocations.
import { demandOf } from "@revoada/workload/internal/controller";
import {
  type Container,
  type ContainerStatus,
  type Deployment,
  runtimeOfPod,
  timeOf,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { ApiError, fail, quote } from "../errors.ts";
import { canonicalize } from "../job/canonicalize.ts";
import { compareText } from "../names.ts";
import { clientId, coreMHz, mebibyte } from "../scheduler/nodes.ts";
import { isUnreported } from "../scheduler/disconnect.ts";
import { noMetrics } from "../scheduler/placement.ts";
import { freshAllocation } from "../scheduler/plan.ts";
import { summarizeGroup } from "../state/derive.ts";
import type { Query } from "../state/mirror.ts";
import { type Allocation, clientDescriptions, type ClientStatus, type Job, type TaskState } from "../state/records.ts";
import type { State } from "../state/state.ts";
import { deploymentKey, objectKey, type Rows, schemas, type TableName } from "../state/tables.ts";
import { toNs } from "../time.ts";

/** The `lineageId` of the jobs and allocations that this view adds. */
export const kubernetesLineage = "kubernetes";

const statuses: Readonly<Record<string, ClientStatus>> = {
  Running: "running",
  Succeeded: "complete",
  Failed: "failed",
};
const createdNs = ({ metadata }: KubernetesObject): number => toNs(timeOf(metadata.creationTimestamp) ?? 0);

export function refuseReadOnly(name: string): never {
  return fail(
    400,
    `${quote(name)} belongs to a Kubernetes Deployment and is read-only here: change it with kubectl or revoada apply`,
  );
}

function jobOf(deployment: Deployment, index: number): Job {
  const { name, namespace, generation = 1 } = deployment.metadata;
  const { replicas = 1, template } = deployment.spec;
  const task = (container: Container): object => {
    const { resources } = demandOf({ spec: { containers: [container] } });
    const [command, ...args] = [...(container.command ?? []), ...(container.args ?? [])];
    return {
      Name: container.name,
      Driver: runtimeOfPod(template) === "cri" ? "docker" : "exec",
      Config: { image: container.image, command, args },
      Resources: {
        CPU: Math.round((resources.get("cpu") ?? 0) * coreMHz),
        MemoryMB: Math.round((resources.get("memory") ?? 0) / mebibyte),
      },
    };
  };
  return {
    ...canonicalize(
      {
        ID: name,
        Meta: { "revoada.dev/kind": "Deployment" },
        TaskGroups: [{ Name: name, Count: replicas, Tasks: template.spec.containers.map(task) }],
      },
      namespace,
    ),
    Status: replicas === 0 ? "dead" : deployment.status?.readyReplicas ? "running" : "pending",
    StatusDescription: "Kubernetes Deployment (read-only)",
    Stable: deployment.status?.availableReplicas === replicas,
    Version: generation - 1,
    SubmitTime: createdNs(deployment),
    CreateIndex: 1,
    ModifyIndex: index,
    JobModifyIndex: index,
    versionId: objectKey(deployment),
    lineageId: kubernetesLineage,
    manifestDigest: "",
  };
}

function taskStateOf({ state: { running, terminated } = {}, restartCount }: ContainerStatus): TaskState {
  return {
    State: running ? "running" : terminated ? "dead" : "pending",
    Failed: Boolean(terminated?.exitCode),
    Restarts: restartCount,
    LastRestart: null,
    StartedAt: (running ?? terminated)?.startedAt ?? null,
    FinishedAt: terminated?.finishedAt ?? null,
    Events: [],
  };
}

function allocationOf(state: State, job: Job, pod: Pod, slot: number): Allocation {
  const { metadata, spec, status } = pod;
  const clientStatus = isUnreported(pod) ? "unknown" : (statuses[status?.phase ?? ""] ?? "pending");
  return {
    ...freshAllocation,
    ID: metadata.uid ?? "",
    Name: `${job.ID}.${job.ID}[${slot}]`,
    Namespace: job.Namespace,
    JobID: job.ID,
    JobType: job.Type,
    JobVersion: job.Version,
    TaskGroup: job.ID,
    EvalID: "",
    NodeID: clientId(state.get("kubeNodes", spec.nodeName ?? "")),
    NodeName: spec.nodeName ?? "",
    DesiredStatus: metadata.deletionTimestamp === undefined ? "run" : "stop",
    ClientStatus: clientStatus,
    ClientDescription: clientDescriptions[clientStatus],
    TaskStates: Object.fromEntries((status?.containerStatuses ?? []).map((one) => [one.name, taskStateOf(one)])),
    Metrics: noMetrics,
    CreateIndex: 1,
    ModifyIndex: job.ModifyIndex,
    AllocModifyIndex: 1,
    CreateTime: createdNs(pod),
    ModifyTime: createdNs(pod),
    versionId: job.versionId,
    lineageId: job.lineageId,
    podName: metadata.name,
    slot,
    ports: [],
    placedMs: 0,
    mayOversubscribe: false,
  };
}

type AddedRows = { readonly [Name in TableName]?: readonly Rows[Name][] };

/** A Nomad job hides a Deployment of the same name. */
function rowsOf(query: Query, state: State, key: string): AddedRows {
  const deployment =
    state.get("jobs", key) === undefined && state.get("kubeDeployments", key) && query.get("kubeDeployments", key);
  if (!deployment) return {};
  try {
    const pods = query.by("pods", "deployment", key).filter(({ spec }) => spec.nodeName !== undefined);
    const job = jobOf(deployment, query.index());
    const allocations = pods
      .sort((a, b) => compareText(a.metadata.name, b.metadata.name))
      .map((pod, slot) => allocationOf(state, job, pod, slot));
    const Summary = {
      [job.ID]: summarizeGroup(allocations, Math.max(0, (deployment.spec.replicas ?? 1) - allocations.length)),
    };
    const summary = {
      JobID: job.ID,
      Namespace: job.Namespace,
      Summary,
      Children: { Pending: 0, Running: 0, Dead: 0 },
      CreateIndex: 1,
      ModifyIndex: job.ModifyIndex,
    };
    return { jobs: [job], versions: [job], summaries: [summary], allocations };
  } catch (error) {
    // `revoada apply` stores a malformed Deployment too. It runs nothing, and must not break the job list.
    if (error instanceof TypeError || error instanceof ApiError) return {};
    throw error;
  }
}

/** Adds the Deployments to a query. `state` is for lookups that should not make the query wait for them. */
export function withKubernetes(query: Query, state: State): Query {
  const added = <Name extends TableName>(table: Name, keys: readonly (string | undefined)[]): readonly Rows[Name][] =>
    [...new Set(keys)].flatMap((key) => (key === undefined ? [] : (rowsOf(query, state, key)[table] ?? [])));
  return {
    ...query,
    get(table, key) {
      const row = query.get(table, key);
      if (row !== undefined) return row;
      const keys =
        table === "allocations"
          ? state
              .all("pods")
              .filter(({ metadata }) => metadata.uid === key)
              .map(deploymentKey)
          : [key];
      return added(table, keys).find((one) => schemas[table].key(one) === key);
    },
    all: (table) => [
      ...query.all(table),
      ...added(table, table === "jobs" || table === "allocations" ? query.all("kubeDeployments").map(objectKey) : []),
    ],
    by: (table, index, value) => [...query.by(table, index, value), ...added(table, index === "job" ? [value] : [])],
  };
}

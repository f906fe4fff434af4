// The JSON of records that the API shows in more than one place.
import { type Fields, mapValues, omit, pick } from "../decode.ts";
import { findGroup, isParameterized } from "../job/spec.ts";
import type { Network, Port, Task } from "../job/types.ts";
import { digest, nomadVersion } from "../names.ts";
import { coreMHz, underPrefix } from "../scheduler/nodes.ts";
import { cpuMHzOf } from "../scheduler/pods.ts";
import { type Allocation, type ClientNode, type Indexed, type Job, served } from "../state/records.ts";
import type { State } from "../state/state.ts";
import { jobKey } from "../state/tables.ts";
import { isoTime } from "../time.ts";

/** Replaces empty lists and maps by null, as Go encodes unset ones. A driver's options stay as given. */
export function withNulls(value: unknown, key = ""): unknown {
  if (typeof value !== "object" || value === null || key === "Config" || key === "Policy") return value;
  if (Object.keys(value).length === 0) return null;
  return Array.isArray(value) ? value.map((item) => withNulls(item)) : mapValues(value as Fields, withNulls);
}

export function jobView(job: Job): object {
  // The command line dereferences these without checking them.
  return {
    ...(withNulls(served(job)) as object),
    ConsulToken: "",
    ConsulNamespace: "",
    VaultToken: "",
    VaultNamespace: "",
    NomadTokenID: "",
  };
}

export function jobStub(state: State, job: Job, hasMeta: boolean): object {
  return {
    ...pick(
      job,
      "ID",
      "ParentID",
      "Name",
      "Namespace",
      "Datacenters",
      "NodePool",
      "Multiregion",
      "Type",
      "Priority",
      "Stop",
      "Status",
      "StatusDescription",
      "CreateIndex",
      "ModifyIndex",
      "JobModifyIndex",
      "SubmitTime",
    ),
    Periodic: job.Periodic !== null,
    ParameterizedJob: isParameterized(job),
    JobSummary: state.get("summaries", jobKey(job)) ?? null,
    ...(hasMeta ? { Meta: job.Meta } : {}),
  };
}

export function allocationStub(allocation: Allocation): object {
  return {
    ...served(omit(allocation, "Metrics", "AllocModifyIndex", "DeploymentID", "PreviousAllocation")),
    PreemptedAllocations: null,
    PreemptedByAllocation: "",
  };
}

/** The resources of an allocation, in the current form and the three deprecated ones. */
export function allocationResources(allocation: Allocation, job: Job | undefined): Fields {
  const group = findGroup(job, allocation.TaskGroup);
  if (group === undefined) return {};
  const { ports } = allocation;
  const assigned = (port: Port): Port => ({
    ...port,
    Value: ports.find(({ Label }) => Label === port.Label)?.Value ?? 0,
  });
  const networks = (asked: readonly Network[]): unknown =>
    withNulls(
      asked.map((network) => ({
        ...network,
        IP: ports[0]?.HostIP ?? "",
        DynamicPorts: network.DynamicPorts.map(assigned),
      })),
    );
  const total = (tasks: readonly Task[], DiskMB: number, asked: readonly Network[]): object => ({
    CPU: tasks.reduce((sum, task) => sum + cpuMHzOf(task), 0),
    Cores: 0,
    MemoryMB: tasks.reduce((sum, task) => sum + task.Resources.MemoryMB, 0),
    MemoryMaxMB: tasks.reduce((sum, { Resources }) => sum + Math.max(Resources.MemoryMB, Resources.MemoryMaxMB), 0),
    DiskMB,
    IOPS: 0,
    Networks: networks(asked),
    Devices: null,
  });
  const byTask = (view: (task: Task) => object): Fields =>
    Object.fromEntries(group.Tasks.map((task) => [task.Name, view(task)]));
  const DiskMB = group.EphemeralDisk.SizeMB;
  return {
    AllocatedResources: {
      Tasks: byTask((task) => ({
        Cpu: { CpuShares: cpuMHzOf(task), ReservedCores: null },
        Memory: {
          MemoryMB: task.Resources.MemoryMB,
          MemoryMaxMB: allocation.mayOversubscribe ? task.Resources.MemoryMaxMB : 0,
        },
        Networks: networks(task.Resources.Networks),
        Devices: null,
      })),
      TaskLifecycles: Object.fromEntries(group.Tasks.map((task) => [task.Name, task.Lifecycle])),
      Shared: { DiskMB, Networks: networks(group.Networks), Ports: withNulls(ports) },
    },
    Resources: total(group.Tasks, DiskMB, group.Networks),
    SharedResources: total([], DiskMB, group.Networks),
    TaskResources: byTask((task) => total([task], 0, task.Resources.Networks)),
  };
}

export function allocationView(state: State, allocation: Allocation): object {
  const job = state.get("versions", allocation.versionId);
  return {
    ...served(allocation),
    ...allocationResources(allocation, job),
    Job: job && jobView(job),
    NetworkStatus: { InterfaceName: "", Address: "", DNS: null },
  };
}

export function nodeResources({ capacity: { cpuMHz, memoryMB, diskMB }, address }: ClientNode): object {
  return {
    NodeResources: {
      Cpu: { CpuShares: cpuMHz, TotalCpuCores: Math.ceil(cpuMHz / coreMHz) },
      Memory: { MemoryMB: memoryMB },
      Disk: { DiskMB: diskMB },
      Networks: [{ Mode: "host", IP: address }],
      Devices: null,
    },
    ReservedResources: {
      Cpu: { CpuShares: 0 },
      Memory: { MemoryMB: 0 },
      Disk: { DiskMB: 0 },
      Networks: { ReservedHostPorts: "" },
    },
  };
}

export function nodeStub(node: ClientNode): object {
  const driver = (_: string, name: string): object => ({
    Attributes: { [`driver.${name}`]: "true" },
    Detected: true,
    Healthy: true,
    HealthDescription: "Healthy",
    UpdateTime: isoTime(node.StatusUpdatedAt * 1000),
  });
  return {
    ...pick(
      node,
      "ID",
      "Name",
      "Datacenter",
      "NodeClass",
      "NodePool",
      "SchedulingEligibility",
      "Status",
      "HostVolumes",
      "LastDrain",
      "CreateIndex",
      "ModifyIndex",
    ),
    Address: node.address,
    Version: nomadVersion,
    Drain: node.DrainStrategy !== null,
    StatusDescription: "",
    Drivers: mapValues(underPrefix("driver.", node.Attributes), driver),
  };
}

export function nodeView(node: ClientNode): object {
  const { cpuMHz, memoryMB, diskMB } = node.capacity;
  return {
    ...nodeStub(node),
    ...served(node),
    ...nodeResources(node),
    SecretID: "",
    Links: {},
    CSIControllerPlugins: {},
    CSINodePlugins: {},
    Resources: { CPU: cpuMHz, MemoryMB: memoryMB, DiskMB: diskMB },
    Reserved: { CPU: 0, MemoryMB: 0, DiskMB: 0 },
  };
}

export function withHash(record: Indexed): object {
  return { ...record, Hash: Buffer.from(digest(omit(record, "CreateIndex", "ModifyIndex")), "hex").toString("base64") };
}

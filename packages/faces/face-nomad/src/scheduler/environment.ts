import { formatAddress } from "@revoada/utils";
import { type Fields, mapValues } from "../decode.ts";
import { region } from "../names.ts";
import { propertiesOf } from "./nodes.ts";
import { cpuMHzOf, innerPort } from "./pods.ts";
import type { Allocation, ClientNode, Job } from "../state/records.ts";
import { interpolator } from "../job/spec.ts";
import type { Task, TaskGroup } from "../job/types.ts";

/** An allocation with the records that it refers to. */
export interface Assignment {
  readonly job: Job;
  readonly group: TaskGroup;
  readonly allocation: Allocation;
  readonly node: ClientNode;
}

type Entry = readonly [name: string, value: string | number];

function portEntries({ group, allocation }: Assignment): readonly Entry[] {
  return allocation.ports.flatMap((port) => {
    const inner = innerPort(group, port);
    const address = formatAddress(port.HostIP, port.Value);
    const values = {
      PORT: inner,
      ALLOC_PORT: inner,
      HOST_PORT: port.Value,
      IP: port.HostIP,
      HOST_IP: port.HostIP,
      ADDR: address,
      HOST_ADDR: address,
    };
    return Object.entries(values).map(([name, value]): Entry => [`${name}_${port.Label}`, value]);
  });
}

function metaEntries({ job, group, node }: Assignment, task: Task | undefined): readonly Entry[] {
  const unset = Object.fromEntries((job.ParameterizedJob?.MetaOptional ?? []).map((key) => [key, ""]));
  const interpolate = interpolator(propertiesOf(node));
  return Object.entries({ ...unset, ...job.Meta, ...group.Meta, ...task?.Meta }).flatMap(([key, value]) =>
    [key.toUpperCase(), key].map((name): Entry => [`META_${name}`, interpolate(value)]),
  );
}

/** The environment of a task: the `NOMAD_` variables, `extra`, and its `env` block, which can refer to `secrets`. */
export function taskEnvironment(
  assignment: Assignment,
  task?: Task,
  extra: Fields<string> = {},
  secrets: Fields<string> = {},
): Fields<string> {
  const { job, group, allocation, node } = assignment;
  const fixed = {
    ALLOC_ID: allocation.ID,
    SHORT_ALLOC_ID: allocation.ID.slice(0, 8),
    ALLOC_NAME: allocation.Name,
    ALLOC_INDEX: allocation.slot,
    GROUP_NAME: group.Name,
    JOB_ID: job.ID,
    JOB_NAME: job.Name,
    NAMESPACE: job.Namespace,
    DC: node.Datacenter,
    REGION: region,
    ...(job.ParentID === "" ? {} : { JOB_PARENT_ID: job.ParentID }),
    ...(task && { TASK_NAME: task.Name, CPU_LIMIT: cpuMHzOf(task), MEMORY_LIMIT: task.Resources.MemoryMB }),
  };
  const entries = [...Object.entries(fixed), ...portEntries(assignment), ...metaEntries(assignment, task)];
  const builtIn = Object.fromEntries(
    entries.map(([name, value]) => [`NOMAD_${name.replaceAll(/[^\w.]/g, "_")}`, String(value)]),
  );
  const values = { ...propertiesOf(node), ...builtIn, ...extra, ...secrets };
  return { ...builtIn, ...mapValues(task?.Env ?? {}, interpolator(values)), ...extra };
}

/** What `${…}` can refer to at run time: the environment and the node's properties. */
export function taskVariables(
  assignment: Assignment,
  task?: Task,
  extra?: Fields<string>,
  secrets?: Fields<string>,
): Fields<string> {
  return { ...propertiesOf(assignment.node), ...taskEnvironment(assignment, task, extra, secrets), ...secrets };
}

// What a worker reads from the cluster before it starts an allocation.
import { existsSync, renameSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { ReadOptions } from "@revoada/fabric";
import { sleep } from "@revoada/utils";
import type { FaceWorkerContext } from "@revoada/workload/internal/controller";
import { findGroup } from "../job/spec.ts";
import { objectName } from "../names.ts";
import type { Assignment } from "../scheduler/environment.ts";
import { hasEnded, isSuperseded } from "../state/records.ts";
import { decodeRow } from "../state/row-shapes.ts";
import { type Rows, schemas } from "../state/tables.ts";
import { AllocationDirectory } from "./directory.ts";
import type { AllocationContext } from "./sandbox.ts";

const pollMs = 200;

async function read<Name extends "allocations" | "versions" | "nodes">(
  agent: FaceWorkerContext,
  table: Name,
  key = "",
  options: ReadOptions = {},
): Promise<Rows[Name] | undefined> {
  const { group, kind } = schemas[table];
  const object = await agent.objects.get({ group, kind, name: objectName(key) }, { ...options, signal: agent.signal });
  return object && decodeRow(table, object);
}

/** Reads the allocation of the worker's pod. The pod itself is not trusted to say what it may run and read. */
export async function readAssignment(agent: FaceWorkerContext, options?: ReadOptions): Promise<Assignment> {
  const allocation = await read(agent, "allocations", agent.uid, options);
  const [job, node] = await Promise.all([
    read(agent, "versions", allocation?.versionId, options),
    read(agent, "nodes", allocation?.NodeID, options),
  ]);
  const group = findGroup(job, allocation?.TaskGroup ?? "");
  const { name, namespace } = agent.pod().metadata;
  if (allocation?.podName !== name || allocation.Namespace !== namespace || !job || !group || !node)
    throw new Error(`pod ${name} does not belong to an allocation`);
  return { allocation, job, group, node };
}

/** The directory of an allocation on this node. */
export function rootOf(agent: FaceWorkerContext, allocationId: string): string {
  return join(dirname(agent.directory), allocationId, "allocation");
}

/** Waits until the allocation that this one replaces has ended, unless it is cut off, and takes over its sticky disk. */
export async function succeedPrevious(
  { agent, assignment, directory }: AllocationContext,
  signal: AbortSignal,
): Promise<void> {
  const { allocation, group } = assignment;
  const { PreviousAllocation } = allocation;
  if (PreviousAllocation === "" || agent.runs().size > 0) return;
  for (;;) {
    if (signal.aborted) return;
    const previous = await read(agent, "allocations", PreviousAllocation);
    if (previous === undefined || hasEnded(previous) || isSuperseded(previous)) break;
    await sleep(pollMs, { clock: agent.clock, signal });
  }
  const root = rootOf(agent, PreviousAllocation);
  if (!group.EphemeralDisk.Sticky && !group.EphemeralDisk.Migrate) return;
  for (const path of ["alloc/data", ...group.Tasks.map(({ Name }) => `${Name}/local`)]) {
    if (!existsSync(join(root, path))) continue;
    const parent = dirname(path);
    const name = basename(path);
    // A container's root may have replaced the parent with a link. A rename follows none in the last part.
    new AllocationDirectory(root).visit(parent, (from) =>
      directory.inDirectory(parent, (to) => renameSync(join(from, name), join(to, name)), 0o1777),
    );
  }
}

import { dirname } from "node:path";
import { PodRuntimeError, type RunResizeOptions } from "@revoada/fabric";
import { ControlGroup } from "../../supervisor/control-groups.ts";
import type { RunRecord } from "../../supervisor/protocol.ts";

/** Writes new limits to a run's cgroup. That needs no help from the supervisor. */
export function resizeRun({ groups, unenforced }: RunRecord, { limits, podCpuRequestMillis }: RunResizeOptions): void {
  const group = new ControlGroup(groups);
  // Version 1 refuses a memory limit above the limit with swap, which the first call raises.
  group.limit(limits);
  const failed = group.limit(limits).filter((name) => !unenforced.includes(name));
  if (failed.length > 0)
    throw new PodRuntimeError("RUNTIME_UNSUPPORTED", `this node cannot set the ${failed.join(" and ")} limit`);
  new ControlGroup(groups.map((directory) => dirname(directory))).weigh(podCpuRequestMillis || undefined);
}

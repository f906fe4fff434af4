import { join } from "node:path";
import { removeTree } from "@revoada/utils/runtime";
import { removeDevices, removePluginMounts } from "@revoada/workload/internal/agent";
import type { PodHostNeeds } from "../needs.ts";
import { removePodNetwork } from "./container-runtime.ts";
import { probeFile } from "./node-readiness.ts";
import type { WorkloadOptions } from "./workload-options.ts";

/** The grace period of all pods when the node leaves its cluster. */
const leaveGraceMs = 10_000;

/** Stops all pods and removes what was created for them, except persistent volumes. The runtimes must have been disposed of. Failures are logged. */
export async function removePrograms(
  options: WorkloadOptions & Pick<PodHostNeeds, "directory" | "logger">,
): Promise<void> {
  const { directory, runtimes = [], volumes = [], devices, logger } = options;
  const report = (error: unknown): void => logger.error("failed to remove the pods of this node", { error });
  await Promise.all(runtimes.map(async (plugin) => plugin.remove?.(directory, leaveGraceMs).catch(report)));
  await removePluginMounts(join(directory, "pods", "volumes"), volumes).catch(report);
  await removeDevices(join(directory, "pods", "volumes"), devices).catch(report);
  await removePodNetwork(directory).catch(report);
  await removeTree(join(directory, "pods", "volumes", "pods")).catch(report);
  await removeTree(join(directory, "pods", probeFile)).catch(report);
}

import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { unlessMissing } from "@revoada/utils";
import type { Pod } from "@revoada/workload/objects";
import type { DiskPlaces } from "../programs.ts";
import { containerDirectory } from "./container-runtime.ts";
import { processDirectory } from "./process-runtime.ts";

/** Finds the logs and the `emptyDir` volumes of a node's pods. */
export async function podPlaces(dataDirectory: string, pods: readonly Pod[]): Promise<Omit<DiskPlaces, "images">> {
  const logs: DiskPlaces["logs"][number][] = [];
  for (const runtime of [containerDirectory(dataDirectory), processDirectory(dataDirectory)])
    for (const pod of (await readdir(join(runtime, "pods")).catch(unlessMissing)) ?? [])
      // The slash follows the link to published logs.
      logs.push({ pod, path: join(runtime, "pods", pod, "logs/") });
  const scratch = pods.flatMap(({ metadata: { uid: pod = "" }, spec: { volumes = [] } }) =>
    volumes
      .filter(({ emptyDir }) => emptyDir !== undefined && emptyDir.medium !== "Memory")
      .map(({ name }) => ({ pod, path: join(dataDirectory, "pods", "volumes", pod, name) })),
  );
  return { logs, scratch };
}

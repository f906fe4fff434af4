import { backups as backupService } from "@revoada/backup/service";
import { workloads as podService } from "@revoada/pod-host";
import { refuseUnknown } from "@revoada/utils";
import { requirePackage } from "../checks.ts";
import type { ContentOptions } from "./content/options.ts";
import type { NodeService, WorkloadOptions } from "./released/types.ts";

/** Runs pods: the agent on this node, and the scheduler and controllers on one master. */
export function workloads(options: WorkloadOptions = {}): NodeService {
  return podService(options);
}

/** Backs the cluster up with restic, and runs the schedule; see `Node.backups`. Give it to all nodes. `restic` is the program, which only masters need. */
export function backups(options: { readonly restic?: string | undefined } = {}): NodeService {
  return backupService(options);
}

/** Blobs, the image registry, and resources above 1 MiB. Give it to all nodes or to none. Needs `@revoada/content-p2p`. */
export function content(options: ContentOptions = {}): NodeService {
  refuseUnknown("content", options, ["registry", "mirrors", "quotaBytes", "uploadBytesPerSecond"]);
  requirePackage("@revoada/content-p2p", "content()");
  return { name: "content", create: async () => new (await import("./content/node-content.ts")).NodeContent(options) };
}

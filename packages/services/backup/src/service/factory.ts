import { resolve } from "node:path";
import type { NodeService } from "@revoada/fabric";
import { defineService } from "@revoada/service-kit";
import { refuseUnknown } from "@revoada/utils";
import type { BackupNeeds } from "./needs.ts";

/** Backs the cluster up with restic, and runs the schedule; see `Node.backups`. Give it to all nodes. `restic` is the program, which only masters need. */
export function backups(options: { readonly restic?: string | undefined } = {}): NodeService<BackupNeeds> {
  refuseUnknown("backups", options, ["restic"]);
  const { restic = "restic" } = options;
  const program = restic.includes("/") ? resolve(restic) : restic;
  return defineService<BackupNeeds>("backups", async (started) =>
    (await import("./node-backups.ts")).nodeBackups(program, started),
  );
}

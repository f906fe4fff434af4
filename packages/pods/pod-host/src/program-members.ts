import type { ServiceInstance } from "@revoada/fabric";
import { podAccessKey } from "@revoada/fabric/internal";
import { archiveFilesKey, backupVolumesKey } from "./volumes/backup-access.ts";
import { programsKey } from "./keys.ts";
import type { NodePrograms } from "./programs.ts";

/** The offers and steps of a service that runs a node's programs. They keep running across a restart, and are stopped once the node has left. */
export function programMembers(
  programs: NodePrograms,
): Required<Pick<ServiceInstance, "offers" | "beforeLeave" | "beforeStop" | "afterLeave" | "stepTimeoutMs">> {
  return {
    offers: [
      programsKey.offer(programs),
      podAccessKey.offer(programs),
      backupVolumesKey.offer(async (host) => (await import("./volumes/backup-volumes.ts")).backupVolumes(host)),
      archiveFilesKey.offer(async function* (open, order) {
        yield* (await import("./volumes/files/from-archive.ts")).readArchiveFiles(open, order);
      }),
    ],
    beforeLeave: async () => programs.prepareLeave?.(),
    async beforeStop(reason) {
      if (reason === "stopped" || reason === "rotated") await programs.prepareStop();
    },
    afterLeave: () => programs.end(),
    // The pods' own grace periods bound these steps.
    stepTimeoutMs: Infinity,
  };
}

import { resolve } from "node:path";
import {
  FabricError,
  InvalidValueError,
  type NodeService,
  type VolumeMounter,
  type VolumePlugin,
} from "@revoada/fabric";
import { defineService } from "@revoada/service-kit";
import { refuseUnknown } from "@revoada/utils";
import type { StandbyOptions } from "./options.ts";

/** Below this, a chunk would take so long that its copy counts as stalled. */
const minBytesPerSecond = 16 * 1024;

/** The two parts of standby volumes. */
export interface StandbyVolumes {
  /** For all nodes. List it before `workloads()`, so that it stops after the pods and can send their last changes. */
  readonly service: NodeService;
  /** For the `volumes` of `workloads()`. */
  readonly plugin: VolumePlugin;
}

/** Serves StorageClasses with the provisioner `revoada.dev/standby`. Nodes that keep volumes need root and btrfs-progs. */
export function standbyVolumes(options: StandbyOptions = {}): StandbyVolumes {
  refuseUnknown("standbyVolumes", options, ["poolDirectory", "bytesPerSecond"]);
  const { poolDirectory, bytesPerSecond } = options;
  if (bytesPerSecond !== undefined && !(bytesPerSecond >= minBytesPerSecond))
    throw new InvalidValueError("the rate of standby copies", bytesPerSecond, "at least 16 KiB a second");
  const settings = { poolDirectory: poolDirectory && resolve(poolDirectory), bytesPerSecond };
  // By node name, because one value may serve several nodes.
  const mounters = new Map<string, () => Promise<VolumeMounter>>();
  return {
    service: defineService("standby", async (started) =>
      (await import("./service.ts")).standbyService(started, settings, mounters),
    ),
    plugin: {
      kind: "flexVolume",
      async open({ nodeName }) {
        const loadMounter = mounters.get(nodeName);
        if (loadMounter !== undefined) return loadMounter();
        throw new FabricError("VOLUME_REFUSED", "this node does not run the service of standbyVolumes()", {
          retryable: false,
        });
      },
      // The service unmounts the pools, since a standby has some without any pod.
      remove: async () => undefined,
    },
  };
}

/** Why this machine cannot keep standby volumes with these options. Undefined if it can. It changes nothing. */
export async function whyNoStandbyVolumes({ poolDirectory }: StandbyOptions = {}): Promise<string | undefined> {
  return (await import("./btrfs/machine-check.ts")).whyNoPools(poolDirectory);
}

/** False if the file system of a directory cannot reserve the blocks of pools, as ZFS cannot. Undefined if this user cannot try it there. */
export async function canReservePoolBlocks(directory: string): Promise<boolean | undefined> {
  return (await import("./btrfs/machine-check.ts")).canReserveBlocks(directory);
}

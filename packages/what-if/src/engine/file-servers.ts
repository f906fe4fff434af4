/** At home, the NFS server is often one of the cluster's machines. No controller knows that. */
import type { Pod } from "@revoada/workload/objects";
import { externalUsesOf } from "@revoada/workload/unstable/dry-run";
import { isKnownAs } from "../servers.ts";
import type { Obstacle } from "./outages.ts";
import type { World } from "./world.ts";

/** Present if a pod mounts an export of a lost machine. */
export function lostFileServer(world: World, pod: Pod): Obstacle | undefined {
  const sources = [
    ...(pod.spec.volumes ?? []),
    ...externalUsesOf(world, pod).flatMap(({ volume }) => volume.spec ?? []),
  ];
  // The CSI driver for NFS has the server among its attributes.
  for (const server of sources.flatMap(({ nfs, csi }) => nfs?.server ?? csi?.volumeAttributes?.["server"] ?? [])) {
    const hosts = world.nodes.filter((node) => isKnownAs(node, server));
    if (hosts.length > 0 && hosts.every(({ name }) => world.lost.has(name)))
      return {
        reason: "shared-volume",
        cause: `its file server ${server} is the machine of node ${hosts[0]?.name}`,
        remedy: "move the data to a standby volume, or to a server outside the cluster",
      };
  }
  return undefined;
}

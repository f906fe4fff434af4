/** At home, the NFS server is often one of the cluster's machines. No controller knows that. */
import { externalUsesOf } from "@revoada/workload/internal";
import type { Pod } from "@revoada/workload/objects";
import { isKnownAs } from "../servers.ts";
import { lostBackends, servicesOf } from "./inner-servers.ts";
import type { Obstacle, Outages } from "./outages.ts";
import { idsOf } from "./program.ts";
import type { World } from "./world.ts";

function fileServersOf(world: World, pod: Pod): readonly string[] {
  const sources = [
    ...(pod.spec.volumes ?? []),
    ...externalUsesOf(world, pod).flatMap(({ volume }) => volume.spec ?? []),
  ];
  // The CSI driver for NFS has the server among its attributes.
  return sources.flatMap(({ nfs, csi }) => nfs?.server ?? csi?.volumeAttributes?.["server"] ?? []);
}

/** True for an address that is not a Service's. A name could lead anywhere. */
export function isOutsideAddress(world: World, host: string): boolean {
  return /^[\d.]+$/.test(host) && servicesOf(world, { host }).length === 0;
}

/** A file server can be a program of the cluster. Ask once the programs have their outages. */
export function forecastFileClients(world: World, outages: Outages): void {
  for (const placed of world.baseline.pods.values()) {
    const servers = fileServersOf(world, placed.pod)
      .flatMap((host) => servicesOf(world, { host }))
      .flatMap((service) => lostBackends(world, service, outages));
    const obstacle = outages.inherited(...servers.map(({ program }) => program.id));
    if (obstacle !== undefined) outages.add("program", placed.program, obstacle, idsOf(placed));
  }
}

/** Present if a pod mounts an export of a lost machine. */
export function lostFileServer(world: World, pod: Pod): Obstacle | undefined {
  for (const server of fileServersOf(world, pod)) {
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

import { join, resolve } from "node:path";
import type { Catalog, ClusterNodes, Messenger, NodeId, Protocol, ServiceHost } from "@revoada/fabric";

/** What moving and listing volumes needs of a node. */
export interface VolumeNode extends Pick<
  ServiceHost,
  "service" | "directory" | "objects" | "clock" | "random" | "logger" | "metrics" | "signal"
> {
  readonly node: { readonly id: NodeId; readonly name: string };
  readonly nodes: Pick<ClusterNodes, "list" | "formation">;
  readonly catalog: Pick<Catalog, "leases">;
  readonly transport: Messenger;
}

/** A PersistentVolumeClaim. */
export interface ClaimName {
  readonly namespace: string;
  readonly name: string;
}

export const volumeProtocol: Protocol = { name: "/revoada/volumes/1", channel: "bulk" };

/** `claims` has the volumes, `unsettled` a file for each that a hold may make obsolete, and `disks` the mount points of operators' volumes. */
export function volumeDirectory(
  { directory }: Pick<VolumeNode, "directory">,
  part: "claims" | "unsettled" | "disks",
): string {
  return join(resolve(directory), "pods", "volumes", part);
}

/** As `namespace/name`. */
export function claimText({ namespace, name }: ClaimName): string {
  return `${namespace}/${name}`;
}

/** False for a node that joined with a worker or observer token. */
export function isTrusted({ nodes }: Pick<VolumeNode, "nodes">, id: NodeId): boolean {
  const record = nodes.formation().nodes.get(id);
  return record !== undefined && record.limitedTo === undefined;
}

import type { ClusterId } from "@revoada/fabric";

let lastCluster: { readonly id: ClusterId; readonly bytes: Uint8Array } = {
  id: "" as ClusterId,
  bytes: new Uint8Array(0),
};

/** Caches the cluster id's bytes, which every frame and item carries. The result is shared: do not change it. */
export function clusterBytes(clusterId: ClusterId): Uint8Array {
  if (lastCluster.id !== clusterId) lastCluster = { id: clusterId, bytes: Uint8Array.fromHex(clusterId) };
  return lastCluster.bytes;
}

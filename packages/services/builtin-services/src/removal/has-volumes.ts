import type { NodeId } from "@revoada/fabric";
import type { CoreContext } from "@revoada/host/internal/service";
import {
  type Node,
  nodeOfClaim,
  nodeOfVolume,
  nodesOfStandby,
  type PersistentVolume,
  type PersistentVolumeClaim,
  primaryOf,
} from "@revoada/workload/internal/objects";
import { attachmentsOf, listAll, storedOn } from "./stored.ts";

const hostVolumePrefix = "volume.nomad.revoada.dev/";

/** True if a member has a local volume, a standby copy, an attached volume or one of Nomad's host volumes. */
export async function hasVolumes(context: CoreContext, id: NodeId): Promise<boolean> {
  const stored = storedOn(context, { consistency: "stale" });
  const member = context.nodes.list().find((one) => one.id === id);
  if ((await attachmentsOf(stored, { id, name: member?.name })).length > 0) return true;
  // Its claims have gone to the machine that took its name.
  if (member === undefined) return false;
  // Without a committed name, nothing tells which volumes are its own.
  if (context.cluster.names().of(id) === undefined) return true;
  const { name } = member;
  const claims = await listAll<PersistentVolumeClaim>(stored, { group: "", kind: "PersistentVolumeClaim" });
  if (claims.some((claim) => nodeOfClaim(claim) === name)) return true;
  const volumes = await listAll<PersistentVolume>(stored, { group: "", kind: "PersistentVolume" });
  if (volumes.some((one) => [nodeOfVolume(one), primaryOf(one), ...nodesOfStandby(one)].includes(name))) return true;
  const node = (await listAll<Node>(stored, { group: "", kind: "Node" })).find((one) => one.metadata.name === name);
  return Object.keys({ ...node?.metadata.labels, ...node?.metadata.annotations }).some((key) =>
    key.startsWith(hostVolumePrefix),
  );
}

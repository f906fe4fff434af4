/** What the commands share. They run on any node that may read the whole catalog, and change only records and volumes. */
import type { ServiceHost } from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import { type ClaimName, claimText, readClaim, VolumeError } from "@revoada/pod-host/internal/volumes";
import { type Node, runtimeProblemOf, standbyIdOf } from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import type { VolumeRecord } from "../core/record.ts";
import type { Peers } from "../peers.ts";
import { readRecord, recordOf, recordRef, recordValue } from "../records.ts";
import { refuse } from "../requests.ts";

export const pollMs = 200;

/** Its signal aborts when the caller gives up. */
export interface CommandContext extends ServiceHost {
  readonly peers: Peers;
}

export async function requireRecord({ objects }: CommandContext, id: string): Promise<VolumeRecord> {
  const record = await readRecord(objects, id);
  if (record !== undefined && !record.isDeleted) return record;
  throw new VolumeError("VOLUME_NOT_FOUND", `the standby volume ${id} was deleted, or is not recorded yet`);
}

export async function recordOfClaim(context: CommandContext, claim: ClaimName): Promise<VolumeRecord> {
  const { volume } = await readClaim(context, claim);
  const id = volume && standbyIdOf(volume.object);
  return requireRecord(context, id ?? refuse(`claim ${claimText(claim)} has no standby volume`));
}

/** Also works after the caller has given up. */
export async function changeRecord(
  { objects }: CommandContext,
  id: string,
  change: (record: VolumeRecord) => VolumeRecord,
): Promise<void> {
  await updateObject(objects, recordRef(id), (stored) => {
    const record = recordOf(stored);
    const next = record && change(record);
    return next === undefined || next === record ? "keep" : recordValue(next);
  });
}

/** Why the agent of a node cannot start. Its pods then never release a volume. */
export async function runtimeProblemOn({ objects, signal }: CommandContext, name: string): Promise<string | undefined> {
  const stored = await objects.get({ kind: "Node", name }, { signal });
  return stored && runtimeProblemOf(objectOf<Node>(stored));
}

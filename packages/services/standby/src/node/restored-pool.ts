/** Unpacks a backup into a new pool. The holder leaves the pool alone until its record says that it is filled. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { unpack, VolumeError } from "@revoada/pod-host/internal/volumes";
import type { ByteSource } from "@revoada/utils";
import { unsoundMark } from "@revoada/workload/internal/objects";
import { isItemTooLarge } from "../btrfs/tree-nodes.ts";
import { awaitsFiles, type VolumeRecord } from "../core/record.ts";
import { leastRoomBytes } from "../core/space.ts";
import type { Holders } from "./holders.ts";
import type { Pools } from "./pool.ts";

/** False if the pool had to be made anew with larger tree nodes, and needs the archive once more. */
export async function unpackIntoPool(
  pools: Pools,
  { id, since }: Pick<VolumeRecord, "id" | "since">,
  archive: ByteSource | undefined,
  signal: AbortSignal,
): Promise<boolean> {
  if (!(await pools.ids()).includes(id)) await pools.create(id);
  const pool = await pools.open(id);
  if (pool === undefined) throw new VolumeError("VOLUME_NOT_FOUND", `the new pool ${id} is gone`);
  if ((await pool.read()).live !== undefined)
    throw new VolumeError("VOLUME_REFUSED", `the pool ${id} has files already`);
  const write = async (directory: string): Promise<void> => {
    await unpack(archive ?? [], directory, signal, leastRoomBytes);
    // The files of a volume that must wait for a person do not come this way.
    await rm(join(directory, unsoundMark), { force: true, recursive: true });
  };
  try {
    await pool.createLive(since, {}, signal, archive && write);
    return true;
  } catch (error) {
    if (isItemTooLarge(error) && !(await pools.isSound(id))) return false;
    throw error;
  }
}

/** As {@link unpackIntoPool}, for a pool that a running restore has assigned to this node. */
export async function fillPool(
  holders: Holders,
  id: string,
  archive: ByteSource | undefined,
  signal: AbortSignal,
): Promise<boolean> {
  const { pools, node } = holders.context;
  const record = await holders.refresh(id, signal);
  if (record === undefined || !awaitsFiles(record) || record.primary !== node.name)
    throw new VolumeError("VOLUME_INTERRUPTED", `no restore is preparing the pool ${id} on node ${node.name}`);
  const holder = holders.of(id);
  await holder.looked;
  try {
    return await unpackIntoPool(pools, record, archive, signal);
  } finally {
    // The deletion may have come before the pool.
    if (holder.record?.isDeleted !== false) await holder.removePool();
  }
}

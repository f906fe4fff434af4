import type { RestoredPools } from "@revoada/pod-host/internal/keys";
import type { CommandContext } from "./commands/context.ts";
import { recordPool, replicatePool, sweepPools } from "./commands/prepare.ts";
import { deleteReplacedPool, listPools } from "./commands/replaced.ts";
import { holdersOf, type VolumeRecord } from "./core/record.ts";
import { diskBytesFor } from "./core/space.ts";
import type { Holders } from "./node/holders.ts";
import { fillPool } from "./node/restored-pool.ts";

const unlimited = { spareBytes: Number.POSITIVE_INFINITY, sharesDisk: false };

/** The volumes that restores have replaced, and of which this node still has a pool. */
export function replacedPools(holders: Holders): readonly VolumeRecord[] {
  const { name } = holders.context.node;
  return (holders.records() ?? []).filter((one) => one.isReplaced && !one.isDeleted && holdersOf(one).includes(name));
}

/** What a restore asks of a node's standby volumes. */
export function restoredPools(holders: Holders, command: (signal: AbortSignal) => CommandContext): RestoredPools {
  const { pools } = holders.context;
  return {
    bytesFor: diskBytesFor,
    room: async () => (await pools.room?.()) ?? unlimited,
    fill: (id, archive, signal) => fillPool(holders, id, archive, signal),
    record: (order, signal) => recordPool(command(signal), order),
    replicate: (pool, signal) => replicatePool(command(signal), pool),
    sweep: (signal) => sweepPools(command(signal)),
    list: (signal) => listPools(command(signal)),
    deleteReplaced: (id, signal) => deleteReplacedPool(command(signal), id),
  };
}

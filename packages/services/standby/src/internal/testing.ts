/** The controller and the holders of one node, for the simulation. Any release may change it. */
export type { CommandContext } from "../commands/context.ts";
export { listPoints, takePoint } from "../commands/points.ts";
export { rollBack } from "../commands/rollback.ts";
export type { Origin, VolumeRecord } from "../core/record.ts";
export type { PoolState } from "../core/report.ts";
export type { Space } from "../core/space.ts";
export type { StandbyHost } from "../host.ts";
export { standbyMounter } from "../node/mounter.ts";
export type { Pool, PoolContents, Pools, PoolUser } from "../node/pool.ts";
export { peerCall } from "../protocol.ts";
export { StandbyNode, type StandbyNodeOptions } from "../standby-node.ts";

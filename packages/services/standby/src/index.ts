/**
 * Volumes that survive their machine. Btrfs snapshots of each are copied to standby nodes, and one of those takes over when the machine is lost.
 *
 * @packageDocumentation
 */
export { canReservePoolBlocks, standbyVolumes, type StandbyVolumes, whyNoStandbyVolumes } from "./factory.ts";
export type { StandbyOptions } from "./options.ts";
export { unmountPools } from "./unmount.ts";

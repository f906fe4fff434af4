/**
 * Volumes that survive their machine. Btrfs snapshots of each are copied to standby nodes, and one of those takes over when the machine is lost.
 *
 * @packageDocumentation
 */
export { standbyVolumes, type StandbyVolumes } from "./factory.ts";
export type { StandbyOptions } from "./options.ts";

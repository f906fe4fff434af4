/** For Revoada's own packages: what a command needs, which loads little. Any release may change it. */
export type { BlobLine } from "../content/blob-verbs.ts";
export type { Amounts, DiskUsage, Removable } from "../disk-usage/reports.ts";
export { formerAddressKey } from "../overview/address-change.ts";
export { readLastBackups } from "../removal/last-backups.ts";
export type { LastBackup, LastBackups, LostVolume, RemovalPlan } from "../removal/reports.ts";
export { localSnapshots } from "../snapshots/files.ts";
export type { NodeStatus } from "../status.ts";

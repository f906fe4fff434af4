/** For Revoada's own packages. Any release may change it. */
export { type DryRunHost, StandbyDryRun } from "./controller/dry-run.ts";
export type { VolumeRecord } from "./core/record.ts";
export { defaultTiers } from "./core/retention.ts";
export { canReservePoolBlocks, whyNoStandbyVolumes } from "./factory.ts";
export { historiesKey, type RollbackOrder, type Transaction, type VolumeHistories } from "./history.ts";
export { recordOf } from "./records.ts";
export { type AskReports, readReports, reportsKey, type StandbyReports } from "./reports.ts";
export { unmountPools } from "./unmount.ts";

/** For Revoada's own packages. Any release may change it. */
export { laterPrograms } from "../core/later-programs.ts";
export { idOf, inPlaceOf, reowned } from "../core/namespace-plan.ts";
export { restoredService } from "../core/namespace-services.ts";
export { podSpecOf } from "../core/omitted.ts";
export { presentAccess } from "../core/present-access.ts";
export { expiringSooner } from "../core/retention.ts";
export type {
  BackupFileOrder,
  BackupProgress,
  BackupRepository,
  BackupRetention,
  BackupStatus,
  FileAnswer,
  FileSource,
} from "../core/types.ts";
export { readClaimBackups } from "../coverage.ts";
export type { AppPointSource } from "../host.ts";
export { type DataOnDisks, readDataOnDisks } from "../replaced/report.ts";
export { readBackupState } from "../store.ts";
export { codec } from "../stored-entries.ts";

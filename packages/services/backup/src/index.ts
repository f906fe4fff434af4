/**
 * Backs up and restores a whole cluster with restic. `backups()` of `@revoada/cluster` runs it on a node.
 *
 * @packageDocumentation
 */
export {
  type BackupCallOptions,
  type BackupOverview,
  type Backups,
  type BackupService,
  openBackups,
} from "./backups.ts";
export type {
  BackupOrder,
  BackupReport,
  BackupState,
  BackupSummary,
  ConfigureOrder,
  DeleteOrder,
  ListedBackup,
  RepositoryOrder,
  RestoreOrder,
} from "./core/types.ts";
export type { ArchiveFiles, BackupVolumes } from "@revoada/pod-host/internal/keys";
export type { BackupContent, BackupHost, BackupKeys, ReadAppPoint } from "./host.ts";
export { readSnapshotNotes, restoreSnapshot } from "./restore-snapshot.ts";
export { readBackupState } from "./store.ts";

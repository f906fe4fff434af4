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
  BackupFileOrder,
  BackupOrder,
  BackupProgress,
  BackupReport,
  BackupRepository,
  BackupRetention,
  BackupSettings,
  BackupState,
  BackupStatus,
  BackupSummary,
  ConfigureOrder,
  DeleteOrder,
  FileAnswer,
  FileOrder,
  FileSource,
  ListedBackup,
  PoolRoom,
  RepositoryOrder,
  RestoreOrder,
} from "./core/types.ts";
export { expiringSooner } from "./core/retention.ts";
export { readClaimBackups } from "./coverage.ts";
export type { PoolOrder, RestoredPools } from "./pools.ts";
export type {
  AppPointSource,
  ArchiveFiles,
  ReadAppPoint,
  BackupContent,
  LostImage,
  BackupHost,
  BackupKeys,
  BackupVolumes,
  ClaimName,
} from "./host.ts";
export { readSnapshotNotes, restoreSnapshot } from "./restore-snapshot.ts";
export { readBackupState } from "./store.ts";

/** For Revoada's own packages: the keys through which services reach pods. It loads none of their code. Any release may change it. */
export { foundedKey, type NodeRegistry, programsKey, registryKey } from "../keys.ts";
export type { NetworkPolicyReport, NodePrograms, RuntimeReport } from "../programs.ts";
export {
  type ArchiveFiles,
  archiveFilesKey,
  type BackupVolumes,
  backupVolumesKey,
  type ClaimDirectory,
  type FileOrder,
} from "../volumes/backup-access.ts";
export type { ClaimName } from "../volumes/context.ts";
export type { FilledPool, PoolRoom, RestoredPools } from "../volumes/restored-pools.ts";
export { type PoolUsage, type StandbyAccess, standbyKey, type StandbyMoveOptions } from "../volumes/standby-access.ts";

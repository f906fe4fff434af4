/** For Revoada's own packages. Any release may change it. */
export { readPathBackups } from "../service/coverage.ts";
export {
  appPointKey,
  archiveFilesKey,
  backupContentKey,
  backupsKey,
  backupStateKey,
  backupVolumesKey,
  linkCheckKey,
  type NodeBackups,
} from "../service/keys.ts";

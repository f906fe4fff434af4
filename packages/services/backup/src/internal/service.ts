/** For Revoada's own packages. Any release may change it. */
export { readPathBackups } from "../service/coverage.ts";
export { appPointKey, backupContentKey, backupsKey, linkCheckKey, type NodeBackups } from "../service/keys.ts";
export { backupStateKey } from "../store.ts";

import type { BackupReport, RestoreOrder } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import type { Job } from "./job.ts";
import type { Lock } from "./lock.ts";
import { restoreClaim } from "./restore-claim.ts";
import { restoreCluster } from "./restore-cluster.ts";
import { restoreNamespace } from "./restore-namespace.ts";

/** Taking the lock cancels a running backup, so a dry run or an unconfirmed restore does not. */
export async function restore(job: Job, order: RestoreOrder, takeLock: () => Promise<Lock>): Promise<BackupReport> {
  const { claim, namespace } = order;
  if (namespace === undefined) return (claim === undefined ? restoreCluster : restoreClaim)(job, order, takeLock);
  if (claim !== undefined) throw new BackupError("BACKUP_REFUSED", "give either a claim or a namespace");
  return restoreNamespace(job, { ...order, namespace }, takeLock);
}

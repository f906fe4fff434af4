import { ignore } from "@revoada/utils";
import { isPathName } from "./core/data-names.ts";
import type { VolumeEntry } from "./core/manifest.ts";
import { replacementsOf } from "./core/replaced.ts";
import type { BackupReport, RestoreOrder } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import type { Job } from "./job.ts";
import { listVolumes } from "./objects.ts";
import { restorePath } from "./paths/restore.ts";
import type { TakeLock } from "./project-leases.ts";
import { noteReplaced } from "./replaced/store.ts";
import { restoreClaim } from "./restore-claim.ts";
import { restoreCluster } from "./restore-cluster.ts";
import { restoreCopy } from "./restore-copy.ts";
import { openNamespace, restoreOpened } from "./restore-namespace.ts";

/** Taking the lock cancels a running backup, so a dry run or an unconfirmed restore does not. */
export async function restore(job: Job, order: RestoreOrder, takeLock: TakeLock): Promise<BackupReport> {
  const { host } = job;
  let before: readonly VolumeEntry[] = [];
  const report = await restoreScope(job, order, async () => {
    const lock = await takeLock();
    before = await listVolumes(host);
    return lock;
  });
  const restored = report.volumes.map(({ name }) => name);
  const after = await listVolumes(host).catch(ignore("replaced pools are found later, and directories stay", []));
  await noteReplaced(host, replacementsOf(before, after, restored));
  return report;
}

async function restoreScope(job: Job, order: RestoreOrder, takeLock: TakeLock): Promise<BackupReport> {
  const { claim, namespace, as } = order;
  if (as !== undefined && (namespace === undefined || claim !== undefined))
    throw new BackupError("BACKUP_REFUSED", "only a whole namespace can be restored under another name");
  if (as === undefined && order.historyOf !== undefined)
    throw new BackupError(
      "BACKUP_REFUSED",
      "a point can be restored only under another name; see revoada compose rollback",
    );
  if (namespace === undefined && isPathName(claim ?? "")) return restorePath(job, order, takeLock);
  if (namespace === undefined) return (claim === undefined ? restoreCluster : restoreClaim)(job, order, takeLock);
  if (claim !== undefined) throw new BackupError("BACKUP_REFUSED", "give either a claim or a namespace");
  const own = { ...order, namespace };
  if (as !== undefined) return restoreCopy(job, { ...own, as }, takeLock);
  return restoreOpened(job, own, await openNamespace(job, own), takeLock);
}

/** Which claims the backups hold. */
import type { OverviewClaimBackup } from "@revoada/fabric";
import type { PersistentVolume, PersistentVolumeClaim } from "@revoada/workload/objects";
import { claimBackups } from "./core/coverage.ts";
import type { BackupHost } from "./host.ts";
import { listObjects } from "./objects.ts";
import { readBackupState } from "./store.ts";

/** Reads, for each claim that has a volume, when it was last saved. Works also in a cluster that does not use backups. */
export async function readClaimBackups(host: {
  readonly catalog: Parameters<typeof readBackupState>[0];
  readonly objects: BackupHost["objects"];
}): Promise<readonly OverviewClaimBackup[]> {
  const volumes = await listObjects<PersistentVolume>(host, "PersistentVolume");
  const claims = await listObjects<PersistentVolumeClaim>(host, "PersistentVolumeClaim");
  return claimBackups(volumes, claims, await readBackupState(host.catalog));
}

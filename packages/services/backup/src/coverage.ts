/** Which data the backups hold. */
import type { OverviewClaimBackup, OverviewPathBackup } from "@revoada/fabric";
import type { PersistentVolume, PersistentVolumeClaim } from "@revoada/workload/internal/objects";
import { listAppData } from "./app-data.ts";
import { claimBackups, pathBackups } from "./core/coverage.ts";
import { volumeEntries } from "./core/volumes.ts";
import type { BackupHost } from "./host.ts";
import { listObjects } from "./objects.ts";
import { readBackupState } from "./store.ts";

interface Host {
  readonly catalog: Parameters<typeof readBackupState>[0];
  readonly objects: BackupHost["objects"];
}

/** Reads, for each claim that has a volume, when it was last saved. Works also in a cluster that does not use backups. */
export async function readClaimBackups(host: Host): Promise<readonly OverviewClaimBackup[]> {
  const volumes = await listObjects<PersistentVolume>(host, "PersistentVolume");
  const claims = await listObjects<PersistentVolumeClaim>(host, "PersistentVolumeClaim");
  const state = await readBackupState(host.catalog);
  const data = await listAppData(host, state, volumeEntries(volumes, claims));
  return claimBackups(volumes, claims, state, data.volumes);
}

export async function readPathBackups(host: Host): Promise<readonly OverviewPathBackup[]> {
  const state = await readBackupState(host.catalog);
  return pathBackups((await listAppData(host, state)).paths, state);
}

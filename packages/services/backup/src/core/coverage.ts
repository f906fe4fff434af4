import type { OverviewClaimBackup, OverviewPathBackup } from "@revoada/fabric";
import {
  controllerOf,
  type PersistentVolume,
  type PersistentVolumeClaim,
  timeOf,
} from "@revoada/workload/internal/objects";
import type { PathEntry, VolumeEntry } from "./manifest.ts";
import type { BackupState } from "./types.ts";
import { unusedVolume, volumeEntries } from "./volumes.ts";

/** Earlier releases recorded no copies. A whole backup has all volumes that existed when it began. */
function savedMsOf({ metadata }: PersistentVolume, { copies, success }: BackupState): number | undefined {
  if (copies !== undefined) return copies[metadata.uid ?? metadata.name]?.startedMs;
  const createdMs = timeOf(metadata.creationTimestamp) ?? Infinity;
  return success !== undefined && createdMs < success.startedMs ? success.startedMs : undefined;
}

/** Leaves out the claims that have no data to keep: those that no pod has used, and those that end with their pod. */
export function claimBackups(
  volumes: readonly PersistentVolume[],
  claims: readonly PersistentVolumeClaim[],
  state: BackupState,
  chosen: readonly VolumeEntry[] = volumeEntries(volumes, claims),
): readonly OverviewClaimBackup[] {
  const entries = new Map(chosen.map((entry) => [entry.name, entry]));
  const byName = new Map(volumes.map((volume) => [volume.metadata.name, volume]));
  return claims.flatMap((claim) => {
    const { namespace = "default", name } = claim.metadata;
    const { volume: volumeName = "", excluded, isUnchosen, without } = entries.get(`${namespace}/${name}`) ?? {};
    const volume = byName.get(volumeName);
    if (volume === undefined || excluded === unusedVolume || controllerOf(claim)?.kind === "Pod") return [];
    return excluded === undefined
      ? { namespace, name, savedMs: savedMsOf(volume, state), ...(without && { without }) }
      : { namespace, name, excluded, ...(isUnchosen && { isUnchosen }) };
  });
}

/** Leaves out the paths at which the last backup has found no data. */
export function pathBackups(
  paths: readonly PathEntry[],
  { copies, emptyPaths }: BackupState,
): readonly OverviewPathBackup[] {
  return paths
    .filter(({ name }) => emptyPaths?.includes(name) !== true)
    .map(({ name, path, namespaces, excluded, isUnchosen, without }) => ({
      ...{ name, path, namespaces },
      ...(without && { without }),
      ...(excluded === undefined ? { savedMs: copies?.[name]?.startedMs } : { excluded, isUnchosen }),
    }));
}

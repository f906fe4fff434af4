/** Release 0.6.0 kept no list of the directories that its restores replaced. One that may have another origin is left to its owner. */
import type { ClaimDirectory } from "@revoada/pod-host/internal/keys";
import { type PersistentVolumeClaim, standbyIdAt, timeOf } from "@revoada/workload/internal/objects";
import { nameOf } from "../core/kinds.ts";
import type { Replacement } from "../core/replaced.ts";
import type { BackupHost } from "../host.ts";
import { listObjects, listVolumes } from "../objects.ts";

/** Only the restore of a namespace or a cluster names a directory so. */
const ofRestore = /_[\da-f]{16}$/;

/** The directories of a node that a present local claim has had before: its first one, and those of earlier restores. */
export async function replacedDirectories(
  host: Pick<BackupHost, "objects">,
  node: string,
  directories: readonly ClaimDirectory[],
): Promise<readonly Replacement[]> {
  const volumes = await listVolumes(host);
  const claims = await listObjects<PersistentVolumeClaim>(host, "PersistentVolumeClaim");
  return directories.flatMap(({ path: place, claim: name, createdMs, isKept, isStaged }) => {
    const { uid, path, isProvisioned } = volumes.find((one) => one.name === name) ?? {};
    const { metadata } = claims.find((one) => nameOf(one) === name) ?? {};
    if (isKept || isStaged || name === undefined || metadata === undefined || uid === undefined) return [];
    if (isProvisioned !== true || path === place || standbyIdAt(path) !== undefined) return [];
    const untilMs = directories.find((one) => one.path === path)?.createdMs ?? 0;
    const isBetween = createdMs >= (timeOf(metadata.creationTimestamp) ?? Infinity) && createdMs < untilMs;
    return place.endsWith(`_${metadata.uid}`) || (ofRestore.test(place) && isBetween) ? { name, uid, node, place } : [];
  });
}

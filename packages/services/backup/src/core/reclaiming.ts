/** Keeps a restore from repeating a deletion that an operator may have prevented since. */
import { isReclaimable, type PersistentVolume } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { nameOf, ofKind } from "./kinds.ts";

export function retained(volume: PersistentVolume): PersistentVolume {
  return { ...volume, spec: { ...volume.spec, persistentVolumeReclaimPolicy: "Retain" } };
}

export function isRetained({ spec }: PersistentVolume): boolean {
  return (spec?.persistentVolumeReclaimPolicy ?? "Retain") === "Retain";
}

/** The saved volumes whose claim is gone or going, or that have got the policy `Retain` since. */
export function endangeredVolumes(
  saved: readonly KubernetesObject[],
  present: readonly KubernetesObject[],
): readonly PersistentVolume[] {
  const claims = ofKind(saved, "PersistentVolumeClaim");
  const namespaces = ofKind(saved, "Namespace");
  const volumes = ofKind<PersistentVolume>(present, "PersistentVolume");
  return [...ofKind<PersistentVolume>(saved, "PersistentVolume").values()].filter((volume) => {
    if (isRetained(volume)) return false;
    const now = volumes.get(nameOf(volume));
    if (now !== undefined && isRetained(now)) return true;
    const { namespace = "default", name, uid } = volume.spec?.claimRef ?? {};
    // A node keeps the directory of a volume that is restored as released.
    if (uid === undefined || isReclaimable(volume)) return false;
    const claim = claims.get(`${namespace}/${name}`);
    return (
      claim?.metadata.uid !== uid || [claim, namespaces.get(namespace)].some((one) => one?.metadata.deletionTimestamp)
    );
  });
}

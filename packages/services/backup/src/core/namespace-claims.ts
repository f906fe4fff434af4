/** The claims of a namespace that is restored alone. No present PersistentVolume is deleted or taken from another claim. */
import {
  localVolumeName,
  type PersistentVolume,
  type PersistentVolumeClaim,
  placeOfVolume,
  referenceTo,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { BackupError } from "../errors.ts";
import { nameOf, ofKind } from "./kinds.ts";
import { isRetained, retained } from "./reclaiming.ts";
import { relocated, type Relocation } from "./relocation.ts";

export interface NamespaceView extends Relocation {
  /** The namespace and its objects in the backup, with the cluster-wide objects that they need. */
  readonly saved: readonly KubernetesObject[];
  /** The ids of the objects that the backup has, and that cannot be read. */
  readonly unreadable?: readonly string[];
  /** Like `saved` for this cluster, with all Services. */
  readonly present: readonly KubernetesObject[];
  /** The names of the claims whose data goes back. Default: those that have a place. */
  readonly claims?: readonly string[];
  readonly wallMs: number;
}

export interface Restored {
  readonly objects: readonly KubernetesObject[];
  readonly notes: readonly string[];
}

export function volumeOf(
  claim: PersistentVolumeClaim,
  objects: readonly KubernetesObject[],
): PersistentVolume | undefined {
  const volume = ofKind<PersistentVolume>(objects, "PersistentVolume").get(
    claim.spec?.volumeName || localVolumeName(claim),
  );
  return volume?.spec?.claimRef?.uid === claim.metadata.uid ? volume : undefined;
}

/** The claim and its volume, in their new place if they have one. */
export function bound(
  claim: PersistentVolumeClaim,
  volume: PersistentVolume,
  view: Relocation,
): readonly KubernetesObject[] {
  const place = view.places.get(nameOf(claim));
  const pair = [
    { ...claim, spec: { ...claim.spec, volumeName: nameOf(volume) } },
    { ...volume, spec: { ...volume.spec, claimRef: referenceTo(claim) }, status: { phase: "Bound" } },
  ];
  const places = new Map(place && pair.map((one) => [nameOf(one), place]));
  return pair.flatMap((one) => relocated(one, { ...view, places }) ?? []);
}

/** The volume that a claim has left behind when it was deleted. */
export function isLeftBy(name: string, volume: PersistentVolume): boolean {
  const { claimRef } = volume.spec ?? {};
  return isRetained(volume) && `${claimRef?.namespace}/${claimRef?.name}` === name;
}

/** A workload that goes back to fewer replicas may delete a claim that no backup has. */
export function guardedClaim(later: PersistentVolumeClaim, { present }: NamespaceView): Restored {
  const volume = volumeOf(later, present);
  if (volume === undefined || isRetained(volume) || later.metadata.deletionTimestamp) return { objects: [], notes: [] };
  const note = `persistentvolume ${nameOf(volume)} of the later claim ${nameOf(later)} gets the policy Retain`;
  return { objects: [retained(volume)], notes: [note] };
}

export function restoredClaim(saved: PersistentVolumeClaim, view: NamespaceView): Restored {
  const name = nameOf(saved);
  const now = ofKind<PersistentVolumeClaim>(view.present, "PersistentVolumeClaim").get(name);
  const own = now && volumeOf(now, view.present);
  if (now !== undefined && own !== undefined) {
    if (!view.places.has(name)) return { objects: [], notes: [] };
    if (placeOfVolume(own) !== undefined) return { objects: bound(now, own, view), notes: [] };
    throw new BackupError("BACKUP_REFUSED", `claim ${name} now has no local volume; --skip ${name} restores the rest`);
  }
  // With its old uid, the claim would get back a volume that is being deleted.
  const claim = { ...saved, metadata: { ...saved.metadata, uid: now?.metadata.uid ?? view.newUid() } };
  const volume = volumeOf(saved, view.saved);
  if (volume === undefined) return { objects: [relocated(claim, view) ?? claim], notes: [] };
  const namesake = ofKind<PersistentVolume>(view.present, "PersistentVolume").get(nameOf(volume));
  const place = view.places.get(name);
  if (
    namesake !== undefined &&
    isLeftBy(name, namesake) &&
    (place === undefined || place.path === placeOfVolume(namesake))
  )
    return { objects: bound(claim, namesake, view), notes: [] };
  if (place !== undefined) {
    const identity = namesake && { name: `pvc-${view.newUid()}`, uid: view.newUid() };
    return { objects: bound(claim, { ...volume, metadata: { ...volume.metadata, ...identity } }, view), notes: [] };
  }
  if (namesake !== undefined) {
    const waiting = { ...claim, status: { phase: "Pending" } };
    return {
      objects: [waiting],
      notes: [`claim ${name} waits: persistentvolume ${nameOf(volume)} is no longer reserved for it`],
    };
  }
  // Another cluster may use the storage, and deleting this copy of the namespace must not delete it.
  const note = `persistentvolume ${nameOf(volume)} of ${name} gets the policy Retain; check that its storage still exists`;
  return { objects: bound(claim, retained(volume), view), notes: [note] };
}

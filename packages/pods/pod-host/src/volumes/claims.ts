/** Reads of claims, their volumes and their pods. */
import { setImmediate } from "node:timers/promises";
import type { CatalogObject, ResourceSelector } from "@revoada/fabric";
import { claimRefsOf, storedFault, usableObject } from "@revoada/workload/internal/controller";
import {
  isPodFinished,
  localVolumeName,
  nodeOfClaim,
  type PersistentVolume,
  type PersistentVolumeClaim,
  primaryOf,
} from "@revoada/workload/internal/objects";
import { objectOf, type Pod } from "@revoada/workload/objects";
import { type ClaimName, claimText, type VolumeNode } from "./context.ts";
import { VolumeError } from "./errors.ts";

const pageSize = 100;

/** An object with the revision that a write must expect. */
export type Stored<Type> = Pick<CatalogObject, "ref" | "revision"> & { readonly object: Type };

/** Yields the valid objects page by page, so that a long list does not hold up the event loop. */
export async function* eachStored(
  { objects }: Pick<VolumeNode, "objects">,
  selector: ResourceSelector,
): AsyncGenerator<CatalogObject, void> {
  for (let from = {}; ; await setImmediate()) {
    const { items, next, revision } = await objects.list(selector, { ...from, limit: pageSize, count: false });
    yield* items.filter((item) => storedFault(item) === undefined);
    if (next === undefined) return;
    from = { after: next, revision };
  }
}

export async function allStored(...call: Parameters<typeof eachStored>): Promise<readonly CatalogObject[]> {
  const all: CatalogObject[] = [];
  for await (const stored of eachStored(...call)) all.push(stored);
  return all;
}

/** The claims that a pod mounts. */
export function claimsOf(pod: Pod): readonly ClaimName[] {
  return claimRefsOf(pod).map(({ namespace = "default", name }) => ({ namespace, name }));
}

/** The unfinished pods that have one of these claims. */
export async function usersOf(context: VolumeNode, claims: readonly ClaimName[]): Promise<readonly Stored<Pod>[]> {
  const wanted = new Set(claims.map(claimText));
  const users: Stored<Pod>[] = [];
  for (const namespace of new Set(claims.map((claim) => claim.namespace))) {
    for await (const stored of eachStored(context, { group: "", kind: "Pod", namespace })) {
      const object = usableObject<Pod>(stored);
      if (!isPodFinished(object) && claimsOf(object).some((claim) => wanted.has(claimText(claim))))
        users.push({ ref: stored.ref, revision: stored.revision, object });
    }
  }
  return users;
}

/** The node that has the data of a claim. */
export function homeOf(claim: PersistentVolumeClaim, volume: PersistentVolume | undefined): string | undefined {
  return (volume && primaryOf(volume)) ?? nodeOfClaim(claim);
}

export function volumeNameOf(claim: PersistentVolumeClaim): string {
  return claim.spec?.volumeName ?? localVolumeName(claim);
}

/** Throws `VOLUME_NOT_FOUND` for an unknown claim, and `VOLUME_REFUSED` if it names the volume of another. */
export async function readClaim(
  { objects }: VolumeNode,
  name: ClaimName,
): Promise<{ readonly claim: Stored<PersistentVolumeClaim>; readonly volume: Stored<PersistentVolume> | undefined }> {
  const stored = await objects.get({ kind: "PersistentVolumeClaim", namespace: name.namespace, name: name.name });
  if (stored === undefined)
    throw new VolumeError("VOLUME_NOT_FOUND", `there is no claim ${claimText(name)}: see revoada volume ls`);
  const claim = { ref: stored.ref, revision: stored.revision, object: objectOf<PersistentVolumeClaim>(stored) };
  const found = await objects.get({ kind: "PersistentVolume", name: volumeNameOf(claim.object) });
  const volume = found && { ref: found.ref, revision: found.revision, object: objectOf<PersistentVolume>(found) };
  if (volume !== undefined && volume.object.spec?.claimRef?.uid !== claim.object.metadata.uid)
    throw new VolumeError("VOLUME_REFUSED", `claim ${claimText(name)} is not bound to volume ${volume.ref.name}`);
  return { claim, volume };
}

/** Which PersistentVolume a claim may bind to, by the rules of Kubernetes' volume controller. */
import { choosesVolume, localClass, nodeOfClaim, statedClassOf, storageClassRef } from "../../contract/local-volume.ts";
import { parseQuantity } from "../../helpers/quantity.ts";
import { matchesLabels } from "../../helpers/selectors.ts";
import type { PersistentVolume, StorageClass } from "../../types/storage.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import { claimsByVolume, nameKey, volumesByClaim } from "../engine/lookups.ts";
import type { StorageView } from "./external-uses.ts";
import { defaultClassOf, selectedNodeOf } from "./provisioning.ts";

function bytesOf({ spec }: PersistentVolume): number {
  return parseQuantity(spec?.capacity?.["storage"]) ?? 0;
}

function wasBound({ status }: PersistentVolumeClaim): boolean {
  return status?.phase === "Bound" || status?.phase === "Lost";
}

/** A reference without a uid reserves the volume for a future claim. A claim lacks its uid briefly after `revoada apply`. */
export function isReservedFor({ spec }: PersistentVolume, { metadata }: PersistentVolumeClaim): boolean {
  const { name, namespace, uid } = spec?.claimRef ?? {};
  return name === metadata.name && namespace === metadata.namespace && (!uid || uid === (metadata.uid ?? uid));
}

/** A claim that names no class has the default one. It takes a volume without a class only if it chooses it, or if there is no default. */
function hasClassFor(view: StorageView, volume: PersistentVolume, claim: PersistentVolumeClaim): boolean {
  const offered = statedClassOf(volume) ?? "";
  const stated = statedClassOf(claim);
  if (stated !== undefined) return offered === stated;
  return offered === (defaultClassOf(view) ?? "") || (offered === "" && choosesVolume(claim));
}

/** What even a volume that is reserved for the claim must meet. */
function whyUnfit(volume: PersistentVolume, { spec: wanted = {} }: PersistentVolumeClaim): string | undefined {
  const { metadata, spec = {} } = volume;
  const { volumeMode = "Filesystem", accessModes = [] } = spec;
  if (metadata.deletionTimestamp !== undefined) return "is being deleted";
  if (volumeMode !== (wanted.volumeMode ?? "Filesystem")) return `has the volumeMode ${volumeMode}`;
  if (bytesOf(volume) < (parseQuantity(wanted.resources?.requests?.["storage"]) ?? 0)) return "is too small";
  if (spec.csi !== undefined && (spec.volumeAttributesClassName ?? "") !== (wanted.volumeAttributesClassName ?? ""))
    return "has another volumeAttributesClassName";
  const missing = wanted.accessModes?.find((mode) => !accessModes.includes(mode));
  return missing === undefined ? undefined : `lacks the access mode ${missing}`;
}

/** Why a claim cannot have a volume; undefined if it can. */
export function whyMismatched(
  view: StorageView,
  volume: PersistentVolume,
  claim: PersistentVolumeClaim,
): string | undefined {
  const { name, labels } = volume.metadata;
  const { claimRef } = volume.spec ?? {};
  const { volumeName, selector } = claim.spec ?? {};
  const isNamed = volumeName === name;
  if (claimRef !== undefined) {
    if (!isReservedFor(volume, claim)) return "belongs to another claim";
    return isNamed || claimRef.uid ? undefined : whyUnfit(volume, claim);
  }
  // A volume that has lost its reference, as by `kubectl replace`, still has the data of its claim.
  if (isNamed && wasBound(claim)) return undefined;
  if (view.index.find(claimsByVolume, name).some(({ object }) => wasBound(object))) return "belongs to another claim";
  if (!hasClassFor(view, volume, claim)) return `has the storageClassName "${statedClassOf(volume) ?? ""}"`;
  if (!isNamed && selector !== undefined && !matchesLabels(selector, labels)) return "has other labels";
  return whyUnfit(volume, claim);
}

/** The volume that a claim names, or else those that are reserved for it, a bound one first. Such a claim gets no other. */
export function intendedVolumes({ index }: StorageView, claim: PersistentVolumeClaim): readonly PersistentVolume[] {
  const name = claim.spec?.volumeName;
  if (name) return [index.usable<PersistentVolume>({ kind: "PersistentVolume", name }) ?? []].flat();
  const rank = ({ spec }: PersistentVolume): number => (spec?.claimRef?.uid ? 0 : 1);
  return index
    .find(volumesByClaim, nameKey(claim.metadata.namespace ?? "default", claim.metadata.name))
    .map(({ object }) => object)
    .filter((volume) => isReservedFor(volume, claim))
    .toSorted((a, b) => rank(a) - rank(b));
}

/** The available volumes that satisfy a claim: those with the fewest access modes first, then the smallest. */
export function availableFor(view: StorageView, claim: PersistentVolumeClaim): readonly PersistentVolume[] {
  if (claim.spec?.volumeName || selectedNodeOf(claim) !== undefined) return [];
  const modesOf = ({ spec }: PersistentVolume): number => spec?.accessModes?.length ?? 0;
  return view.index
    .find(volumesByClaim)
    .map(({ object }) => object)
    .filter((volume) => whyMismatched(view, volume, claim) === undefined)
    .toSorted((a, b) => modesOf(a) - modesOf(b) || bytesOf(a) - bytesOf(b));
}

/** True if the scheduler chooses the volume or its node, so that the claim gets one where its pod can run. */
export function waitsForPod(view: StorageView, claim: PersistentVolumeClaim): boolean {
  if (claim.spec?.volumeName || nodeOfClaim(claim) !== undefined) return false;
  const name = statedClassOf(claim) ?? (choosesVolume(claim) ? undefined : defaultClassOf(view)) ?? "";
  const storageClass: StorageClass | undefined = view.index.get({ ...storageClassRef(claim), name })?.object;
  return storageClass === undefined ? name === localClass : storageClass.volumeBindingMode === "WaitForFirstConsumer";
}

/** The volume that a claim is bound to, or can be bound to now. */
export function volumeFor(view: StorageView, claim: PersistentVolumeClaim): PersistentVolume | undefined {
  const intended = intendedVolumes(view, claim);
  if (intended.length > 0) return intended.find((volume) => whyMismatched(view, volume, claim) === undefined);
  return waitsForPod(view, claim) ? undefined : availableFor(view, claim)[0];
}

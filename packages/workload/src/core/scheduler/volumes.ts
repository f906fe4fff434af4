import { uniqueVolumeName } from "../../contract/external-volume.ts";
import {
  externalClaimAnnotation,
  localClass,
  localProvisioner,
  nodeOfClaim,
  nodeOfVolume,
  pathOfVolume,
  type PersistentVolume,
  selectedNodeAnnotation,
  type StorageClass,
  storageClassRef,
} from "../../contract/local-volume.ts";
import { holdRef, whyHeld } from "../../contract/volume-hold.ts";
import { isSame } from "../../helpers/canonical.ts";
import { referenceTo } from "../../helpers/objects.ts";
import { isPodFinished } from "../../helpers/pods.ts";
import { parseQuantity } from "../../helpers/quantity.ts";
import { matchesLabels } from "../../helpers/selectors.ts";
import type { Pod } from "../../types/pod.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import type { Plan } from "../controllers/plan.ts";
import { nameKey, podsByClaim, volumesByClaim } from "../engine/lookups.ts";
import { usable } from "../engine/object-index.ts";
import { claimRefsOf, isForeignClaim } from "../engine/pod-claims.ts";
import type { StorageView } from "../storage/external-uses.ts";
import {
  awaitedProvisioner,
  externalClassOf,
  isLocalClass,
  missingDefaultClass,
  selectedNodeOf,
  withAnnotations,
  withoutAttempts,
} from "../storage/provisioning.ts";

export { nodeOfClaim };

const blockNeedsCsi = "needs a block device, which only CSI drivers provide";

function bytesOf({ spec }: PersistentVolume): number {
  return parseQuantity(spec?.capacity?.["storage"]) ?? 0;
}

/** A reference without a uid reserves the volume for a future claim. A claim lacks its uid briefly after `revoada apply`. */
export function isReservedFor({ spec }: PersistentVolume, { metadata }: PersistentVolumeClaim): boolean {
  const { name, namespace, uid = metadata.uid } = spec?.claimRef ?? {};
  return name === metadata.name && namespace === metadata.namespace && uid === (metadata.uid ?? uid);
}

export function satisfies(volume: PersistentVolume, claim: PersistentVolumeClaim): boolean {
  const { spec: wanted = {} } = claim;
  const { metadata, spec = {} } = volume;
  // The API fills in the default class only once its object exists, which must not change what matches.
  const [offeredClass, wantedClass] = [spec.storageClassName, storageClassRef(claim).name].map(
    (name) => name || localClass,
  );
  return (
    spec.claimRef === undefined &&
    metadata.deletionTimestamp === undefined &&
    offeredClass === wantedClass &&
    (spec.volumeMode ?? "Filesystem") === (wanted.volumeMode ?? "Filesystem") &&
    (spec.csi === undefined || (spec.volumeAttributesClassName ?? "") === (wanted.volumeAttributesClassName ?? "")) &&
    (wanted.accessModes ?? []).every((mode) => spec.accessModes?.includes(mode) === true) &&
    bytesOf(volume) >= (parseQuantity(wanted.resources?.requests?.["storage"]) ?? 0) &&
    (wanted.selector === undefined || matchesLabels(wanted.selector, metadata.labels))
  );
}

/** The volume that is bound to a claim, or else the smallest available one that satisfies it. */
export function volumeFor(view: StorageView, claim: PersistentVolumeClaim): PersistentVolume | undefined {
  const { index } = view;
  const name = claim.spec?.volumeName;
  const volumesOf = (key: string): readonly PersistentVolume[] => {
    const items =
      name === undefined ? index.find(volumesByClaim, key) : usable([index.get({ kind: "PersistentVolume", name })]);
    return items.map(({ object }) => object);
  };
  const own = volumesOf(nameKey(claim.metadata.namespace ?? "default", claim.metadata.name));
  const reserved = own.find((volume) => isReservedFor(volume, claim));
  const isBeingProvisioned = name === undefined && selectedNodeOf(claim) !== undefined;
  if (reserved !== undefined || isBeingProvisioned || waitsForPod(view, claim)) return reserved;
  return smallestFirst(volumesOf(""), claim)[0];
}

function smallestFirst(
  volumes: readonly PersistentVolume[],
  claim: PersistentVolumeClaim,
): readonly PersistentVolume[] {
  return volumes.filter((volume) => satisfies(volume, claim)).toSorted((a, b) => bytesOf(a) - bytesOf(b));
}

/** True if the scheduler chooses the volume or its node, so that the claim gets one where its pod can run. */
export function waitsForPod({ index }: StorageView, claim: PersistentVolumeClaim): boolean {
  if (claim.spec?.volumeName !== undefined || nodeOfClaim(claim) !== undefined) return false;
  const storageClass: StorageClass | undefined = index.get(storageClassRef(claim))?.object;
  return storageClass?.volumeBindingMode === "WaitForFirstConsumer" && !isLocalClass(storageClass);
}

/** The available volumes that satisfy a claim and that a node can mount, smallest first. */
export function candidatesFor({ index }: StorageView, claim: PersistentVolumeClaim): readonly PersistentVolume[] {
  if (selectedNodeOf(claim) !== undefined) return [];
  const available = index.find(volumesByClaim).map(({ object }) => object);
  return smallestFirst(available, claim).filter((volume) => whyUnmountable(volume) === undefined);
}

/** The resizer keeps the status of a bound claim: its capacity grows only once the file system has. */
function externalClaim(claim: PersistentVolumeClaim, { spec = {} }: PersistentVolume): PersistentVolumeClaim {
  const { accessModes = [], capacity = {}, volumeAttributesClassName: attributes } = spec;
  const first = { capacity, ...(attributes && { currentVolumeAttributesClassName: attributes }) };
  const annotations = { [externalClaimAnnotation]: "true", "pv.kubernetes.io/bind-completed": "yes" };
  return {
    ...withAnnotations(withoutAttempts(claim), annotations),
    status: { ...claim.status, ...(claim.status?.phase !== "Bound" && first), phase: "Bound", accessModes },
  };
}

function localClaim(claim: PersistentVolumeClaim, volume: PersistentVolume): PersistentVolumeClaim {
  const { accessModes = [], capacity = {} } = volume.spec ?? {};
  const node = nodeOfVolume(volume);
  return {
    ...(node === undefined ? claim : boundClaim(claim, node)),
    status: { ...claim.status, phase: "Bound", accessModes, capacity },
  };
}

/** Makes a claim and a volume refer to each other. Returns the bound claim. */
export function bindVolume(claim: PersistentVolumeClaim, volume: PersistentVolume, plan: Plan): PersistentVolumeClaim {
  const { storageClassName = "" } = volume.spec ?? {};
  const next: PersistentVolumeClaim = {
    ...(uniqueVolumeName(volume) === undefined ? localClaim : externalClaim)(claim, volume),
    spec: { storageClassName, ...claim.spec, volumeName: volume.metadata.name },
  };
  const reserved: PersistentVolume = { ...volume, spec: { ...volume.spec, claimRef: referenceTo(claim) } };
  if (!isSame(next, claim)) plan.put(next);
  if (volume.spec?.claimRef?.uid === undefined) plan.put(reserved);
  return next;
}

function whyNotProvisioned({ index }: StorageView, claim: PersistentVolumeClaim): string | undefined {
  const { spec = {} } = claim;
  const ref = storageClassRef(claim);
  if (index.get(ref)?.ignored === "invalid")
    return `needs storageclass "${ref.name}", which is invalid: see its events`;
  if (ref.name === "" || spec.volumeName !== undefined || spec.selector !== undefined)
    return "matches no available persistentvolume";
  if ("dataSource" in spec || "dataSourceRef" in spec) return "has a data source, which only CSI drivers support";
  if (spec.volumeMode === "Block") return blockNeedsCsi;
  const storageClass: StorageClass | undefined = index.get(ref)?.object;
  if (storageClass === undefined)
    return ref.name === localClass
      ? undefined
      : `needs storageclass "${ref.name}": create it with the provisioner ${localProvisioner}`;
  if (isLocalClass(storageClass)) return undefined;
  return `matches no available persistentvolume, and the provisioner ${storageClass.provisioner} creates none`;
}

function whyUnmountable(volume: PersistentVolume): string | undefined {
  if (volume.spec?.csi !== undefined) return undefined;
  if (volume.spec?.volumeMode === "Block") return blockNeedsCsi;
  if (volume.spec?.nfs !== undefined) return undefined;
  if (pathOfVolume(volume) === undefined) return "has a volume that is none of csi, nfs, local and hostPath";
  if (nodeOfVolume(volume) === undefined && volume.spec?.nodeAffinity !== undefined)
    return "has a volume whose node affinity names no kubernetes.io/hostname";
  return undefined;
}

/** True if only one pod may use the claim. */
export function isExclusive({ spec }: PersistentVolumeClaim): boolean {
  return Array.isArray(spec?.accessModes) && spec.accessModes.includes("ReadWriteOncePod");
}

function isUsedByAnother({ index }: StorageView, { metadata }: PersistentVolumeClaim, pod: Pod): boolean {
  return index
    .find(podsByClaim, nameKey(metadata.namespace, metadata.name))
    .some(({ object }) => object.metadata.name !== pod.metadata.name && object.spec.nodeName && !isPodFinished(object));
}

/** Why a pod waits for a claim that has no volume; undefined if placing the pod leads to one. */
function whyUnbound(view: StorageView, claim: PersistentVolumeClaim): string | undefined {
  if (missingDefaultClass(view, claim) !== undefined) return "is not bound yet";
  const external = externalClassOf(view, claim);
  if (waitsForPod(view, claim) && (external !== undefined || candidatesFor(view, claim).length > 0)) return undefined;
  if (external !== undefined) return awaitedProvisioner(external);
  return nodeOfClaim(claim) === undefined ? whyNotProvisioned(view, claim) : undefined;
}

function whyUnusable(view: StorageView, claim: PersistentVolumeClaim): string | undefined {
  if (claim.metadata.deletionTimestamp !== undefined) return "is being deleted";
  const volume = volumeFor(view, claim);
  if (volume === undefined) return whyUnbound(view, claim);
  if (uniqueVolumeName(volume) !== undefined) {
    const isBound = claim.spec?.volumeName !== undefined && volume.spec?.claimRef?.uid !== undefined;
    return whyUnmountable(volume) ?? (isBound ? undefined : "is not bound yet");
  }
  const node = nodeOfVolume(volume);
  const isBound = node === undefined ? claim.spec?.volumeName !== undefined : nodeOfClaim(claim) === node;
  return whyUnmountable(volume) ?? (isBound ? undefined : "is not bound yet");
}

/** The claims of a pod, or why it has to wait for one of them. */
export function claimsOfPod(view: StorageView, pod: Pod): readonly PersistentVolumeClaim[] | string {
  const claims: PersistentVolumeClaim[] = [];
  for (const ref of claimRefsOf(pod)) {
    const item = view.index.get(ref);
    if (item === undefined) return `persistentvolumeclaim "${ref.name}" not found`;
    if (item.ignored === "invalid") return `persistentvolumeclaim "${ref.name}" is invalid: see its events`;
    const claim: PersistentVolumeClaim = item.object;
    const problem = isForeignClaim(pod, claim)
      ? "was not created for this pod"
      : (whyHeld(view.index.get(holdRef(ref))?.object) ?? whyUnusable(view, claim));
    if (problem !== undefined) return `persistentvolumeclaim "${ref.name}" ${problem}`;
    if (isExclusive(claim) && isUsedByAnother(view, claim, pod))
      return `persistentvolumeclaim "${ref.name}" is ReadWriteOncePod and used by another pod`;
    claims.push(claim);
  }
  return claims;
}

/** Pins a claim to the node that keeps its data. */
export function boundClaim(claim: PersistentVolumeClaim, node: string): PersistentVolumeClaim {
  const { accessModes = [], resources } = claim.spec ?? {};
  return {
    ...withAnnotations(claim, { [selectedNodeAnnotation]: node, [externalClaimAnnotation]: undefined }),
    status: { accessModes, capacity: resources?.requests ?? {}, ...claim.status, phase: "Bound" },
  };
}

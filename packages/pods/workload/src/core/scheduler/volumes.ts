import { uniqueVolumeName } from "../../contract/external-volume.ts";
import {
  blockNeedsCsi,
  externalClaimAnnotation,
  isPlaceholder,
  localClass,
  nodeOfClaim,
  nodeOfVolume,
  pathOfVolume,
  type PersistentVolume,
  selectedNodeAnnotation,
  storageClassRef,
  whyNoDirectory,
} from "../../contract/local-volume.ts";
import { holdRef, whyHeld } from "../../contract/volume-hold.ts";
import { isSame } from "../../helpers/canonical.ts";
import { referenceTo } from "../../helpers/objects.ts";
import { isPodFinished } from "../../helpers/pods.ts";
import type { Pod } from "../../types/pod.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import type { Plan } from "../controllers/plan.ts";
import { nameKey, podsByClaim } from "../engine/lookups.ts";
import { claimRefsOf, isForeignClaim } from "../engine/pod-claims.ts";
import type { StorageView } from "../storage/external-uses.ts";
import { availableFor, intendedVolumes, volumeFor, waitsForPod, whyMismatched } from "../storage/matching.ts";
import {
  awaitedProvisioner,
  externalClassOf,
  isUnbound,
  missingDefaultClass,
  withAnnotations,
  withoutAttempts,
} from "../storage/provisioning.ts";

export { nodeOfClaim };

/** The available volumes that a claim which waits for its pod can have, and that a node can mount. The best comes first. */
export function candidatesFor(view: StorageView, claim: PersistentVolumeClaim): readonly PersistentVolume[] {
  if (!waitsForPod(view, claim)) return [];
  return availableFor(view, claim).filter((volume) => whyUnmountable(volume) === undefined);
}

/** The resizer keeps the status of a bound claim: its capacity grows only once the file system has. */
function externalClaim(claim: PersistentVolumeClaim, { spec = {} }: PersistentVolume): PersistentVolumeClaim {
  const { accessModes = [], capacity = {}, volumeAttributesClassName: attributes } = spec;
  const first = { capacity, ...(attributes && { currentVolumeAttributesClassName: attributes }) };
  return {
    ...withAnnotations(withoutAttempts(claim), { [externalClaimAnnotation]: "true" }),
    status: { ...claim.status, ...(claim.status?.phase !== "Bound" && first), phase: "Bound", accessModes },
  };
}

function localClaim(claim: PersistentVolumeClaim, volume: PersistentVolume): PersistentVolumeClaim {
  const { accessModes = [], capacity = {} } = volume.spec ?? {};
  const node = nodeOfVolume(volume);
  return {
    ...(node === undefined
      ? withAnnotations(claim, { [externalClaimAnnotation]: undefined })
      : boundClaim(claim, node)),
    status: { ...claim.status, phase: "Bound", accessModes, capacity },
  };
}

/** Tells backup tools that no user has written the reference, so that a restore drops it. */
const chosenMark = { "pv.kubernetes.io/bound-by-controller": "yes" };

/** Makes a claim and a volume refer to each other. Returns the bound claim. */
export function bindVolume(claim: PersistentVolumeClaim, volume: PersistentVolume, plan: Plan): PersistentVolumeClaim {
  const { storageClassName = "" } = volume.spec ?? {};
  const bound = (uniqueVolumeName(volume) === undefined ? localClaim : externalClaim)(claim, volume);
  const next: PersistentVolumeClaim = {
    ...withAnnotations(bound, { "pv.kubernetes.io/bind-completed": "yes", ...(!claim.spec?.volumeName && chosenMark) }),
    spec: { storageClassName, ...claim.spec, volumeName: volume.metadata.name },
  };
  const { metadata } = volume;
  const reserved: PersistentVolume = {
    ...volume,
    metadata: volume.spec?.claimRef
      ? metadata
      : { ...metadata, annotations: { ...metadata.annotations, ...chosenMark } },
    spec: { ...volume.spec, claimRef: referenceTo(claim) },
  };
  if (!isSame(next, claim)) plan.put(next);
  if (!volume.spec?.claimRef?.uid) plan.put(reserved);
  return next;
}

/** Why no node would make a directory for a claim. */
export function whyNotProvisioned(view: StorageView, claim: PersistentVolumeClaim): string | undefined {
  const ref = storageClassRef(claim);
  const item = view.index.get(ref);
  if (item?.ignored === "invalid") return `needs storageclass "${ref.name}", which is invalid: see its events`;
  return whyNoDirectory(claim, item?.object);
}

/** Why a claim does not get the volume that it names, or that is reserved for it. A new, empty one would hide the mistake. */
export function whyNotIntended(view: StorageView, claim: PersistentVolumeClaim): string | undefined {
  const [volume] = intendedVolumes(view, claim);
  const name = volume?.metadata.name ?? claim.spec?.volumeName;
  if (!name) return undefined;
  const mismatch = volume === undefined ? "is missing or invalid" : whyMismatched(view, volume, claim);
  return mismatch && `waits for persistentvolume "${name}", which ${mismatch}`;
}

function whyUnmountable(volume: PersistentVolume): string | undefined {
  if (volume.spec?.csi !== undefined) return undefined;
  if (volume.spec?.volumeMode === "Block") return blockNeedsCsi;
  if (uniqueVolumeName(volume) !== undefined || isPlaceholder(volume)) return undefined;
  if (pathOfVolume(volume) === undefined) return "has a volume that is none of csi, nfs, local and hostPath";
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
  if ((missingDefaultClass(view, claim) ?? localClass) !== localClass) return "is not bound yet";
  const external = externalClassOf(view, claim);
  if (waitsForPod(view, claim) && (external !== undefined || candidatesFor(view, claim).length > 0)) return undefined;
  if (external !== undefined) return awaitedProvisioner(external);
  return isUnbound(claim) || nodeOfClaim(claim) === undefined ? whyNotProvisioned(view, claim) : undefined;
}

function whyUnusable(view: StorageView, claim: PersistentVolumeClaim): string | undefined {
  if (claim.metadata.deletionTimestamp !== undefined) return "is being deleted";
  const volume = volumeFor(view, claim);
  if (volume === undefined) return whyNotIntended(view, claim) ?? whyUnbound(view, claim);
  const node = uniqueVolumeName(volume) === undefined ? nodeOfVolume(volume) : undefined;
  const isBound = claim.spec?.volumeName && volume.spec?.claimRef?.uid && (!node || nodeOfClaim(claim) === node);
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

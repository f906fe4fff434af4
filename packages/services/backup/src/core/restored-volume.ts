/** A claim and its volume in the place that a restore has filled. */
import { externalClaimAnnotation, movedVolume } from "@revoada/workload/internal/agent";
import {
  asStandbyVolume,
  convertToAnnotation,
  localProvisioner,
  nextStandbyId,
  noCopyAnnotation,
  type PersistentVolume,
  type PersistentVolumeClaim,
  replacedPoolAnnotation,
  requestStateAnnotation,
  selectedNodeAnnotation,
  sizeLimitAnnotation,
  standbyIdAt,
  standbyIdOf,
  withoutStandby,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { noLimit, type Storage } from "./storage.ts";

export interface Place {
  readonly node: string;
  /** A directory, or `standby:ID`. */
  readonly path: string;
  /** Default: the volume stays as it is. */
  readonly storage?: Storage | undefined;
}

/** They belong to the former class. */
const classAnnotations = /^volume\.(beta\.)?kubernetes\.io\/storage-(class|provisioner)$/;

const requestAnnotations = [convertToAnnotation, requestStateAnnotation, noCopyAnnotation];

function annotated<T extends KubernetesObject>(
  object: T,
  added: Readonly<Record<string, string | undefined>>,
  storage?: Storage,
): T {
  const kept = Object.entries(object.metadata.annotations ?? {}).filter(
    ([key]) => storage?.isClassChanged !== true || !classAnnotations.test(key),
  );
  const all = Object.entries({ ...Object.fromEntries(kept), ...added }).filter(([, value]) => value !== undefined);
  return { ...object, metadata: { ...object.metadata, annotations: Object.fromEntries(all) } };
}

function placed(volume: PersistentVolume, place: Place, { parameters }: Storage): PersistentVolume {
  const { node: primary, path } = place;
  const id = standbyIdAt(path);
  if (id !== undefined) return asStandbyVolume(volume, { id, primary, parameters });
  if (parameters !== undefined)
    return asStandbyVolume(volume, { id: nextStandbyId(volume, path), primary, parameters, seed: path });
  if (standbyIdOf(volume) === undefined) return movedVolume(volume, place);
  return movedVolume(annotated(withoutStandby(volume), { "pv.kubernetes.io/provisioned-by": localProvisioner }), place);
}

export function restoredVolume(volume: PersistentVolume, place: Place): PersistentVolume {
  const { storage } = place;
  if (storage === undefined) return movedVolume(volume, place);
  const { size, className, isClassChanged, formerPool } = storage;
  const spec = {
    ...volume.spec,
    ...(size !== undefined && { capacity: { ...volume.spec?.capacity, storage: size } }),
    ...(isClassChanged && { storageClassName: className }),
  };
  return placed(annotated({ ...volume, spec }, { [replacedPoolAnnotation]: formerPool }, storage), place, storage);
}

export function claimOfRestoredVolume(claim: PersistentVolumeClaim, { node, storage }: Place): PersistentVolumeClaim {
  if (storage === undefined) return annotated(claim, { [selectedNodeAnnotation]: node });
  const { size, limit, className, isClassChanged, parameters } = storage;
  const resources = { ...claim.spec?.resources, requests: { ...claim.spec?.resources?.requests, storage: size ?? "" } };
  const next = {
    ...claim,
    spec: {
      ...claim.spec,
      ...(size !== undefined && { resources }),
      ...(isClassChanged && { storageClassName: className }),
    },
    ...(size !== undefined && { status: { ...claim.status, capacity: { storage: size } } }),
  };
  const annotations = {
    [selectedNodeAnnotation]: node,
    [externalClaimAnnotation]: parameters && "true",
    ...(limit !== undefined && { [sizeLimitAnnotation]: limit === noLimit ? undefined : limit }),
    // The controller would otherwise go on with a request that was meant for the former class.
    ...(isClassChanged && Object.fromEntries(requestAnnotations.map((key) => [key, undefined]))),
  };
  return annotated(next, annotations, storage);
}

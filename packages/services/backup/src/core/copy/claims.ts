/** The claims of a copy. Each gets a directory of its own, which no backup takes and which ends with the claim. */
import {
  localClass,
  localVolume,
  localVolumeName,
  type PersistentVolumeClaim,
  selectedNodeAnnotation,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { nameOf } from "../kinds.ts";
import type { VolumeEntry } from "../manifest.ts";
import { backupAnnotation } from "../volumes.ts";
import { composePrefix, withAnnotations } from "./identity.ts";

/** Until the restore gives the volume its directory. */
const noPath = "/not-restored";

/** Also for the template of a StatefulSet. It names no volume, and no class that could share one. */
export function emptyClaim({ status: _status, spec = {}, ...saved }: PersistentVolumeClaim): PersistentVolumeClaim {
  const { metadata, ...claim } = withAnnotations(saved, (key) => key.startsWith(composePrefix));
  const { accessModes = ["ReadWriteOnce"], resources, volumeMode } = spec;
  return {
    ...claim,
    metadata: { ...metadata, annotations: { ...metadata.annotations, [backupAnnotation]: "false" } },
    spec: {
      accessModes,
      ...(resources && { resources }),
      ...(volumeMode && { volumeMode }),
      storageClassName: localClass,
    },
  };
}

/** A claim with its volume, for the data of `saved`. */
export function filledClaim(
  given: PersistentVolumeClaim,
  saved: VolumeEntry,
  uid: string,
): { readonly objects: readonly KubernetesObject[]; readonly entry: VolumeEntry } {
  const { node = "" } = saved;
  const { metadata, spec = {}, ...rest } = emptyClaim(given);
  const claim: PersistentVolumeClaim = {
    ...rest,
    metadata: { ...metadata, annotations: { ...metadata.annotations, [selectedNodeAnnotation]: node } },
    spec: { ...spec, volumeName: localVolumeName(given) },
  };
  const volume = localVolume(claim, undefined, { node, path: noPath });
  return {
    objects: [claim, { ...volume, metadata: { ...volume.metadata, uid } }],
    entry: { ...saved, name: nameOf(claim), volume: nameOf(volume), uid, path: noPath, isProvisioned: true },
  };
}

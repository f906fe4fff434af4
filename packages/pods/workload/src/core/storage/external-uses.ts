import { uniqueVolumeName } from "../../contract/external-volume.ts";
import { isViewer } from "../../contract/history-viewer.ts";
import { singletonAnnotation } from "../../contract/pod-marks.ts";
import { isPodFinished } from "../../helpers/pods.ts";
import type { Pod } from "../../types/pod.ts";
import type { CsiDriver, PersistentVolume } from "../../types/storage.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import type { ClusterView } from "../engine/cluster-view.ts";
import { nameKey, podsByClaim, volumesByUniqueName } from "../engine/lookups.ts";
import { claimNameOf, isForeignClaim } from "../engine/pod-claims.ts";

export const storageGroup = "storage.k8s.io";

/** All that the rules for claims and volumes read. */
export type StorageView = Pick<ClusterView, "index">;

/** A pod's use of a CSI or NFS volume through a bound claim. */
export interface ExternalUse {
  /** The volume's unique name. */
  readonly name: string;
  readonly claim: PersistentVolumeClaim;
  readonly volume: PersistentVolume;
  /** True if a replacement of the pod gets another volume. */
  readonly isEphemeral: boolean;
}

function isForOneNode(modes: readonly string[] = []): boolean {
  return !modes.includes("ReadWriteMany") && modes.some((mode) => mode !== "ReadOnlyMany");
}

/** True if only one node at a time may mount a claim's volume. The status has the modes of the volume, which may allow less than the claim asks. */
export function isSingleWriter({ spec, status }: PersistentVolumeClaim): boolean {
  return !spec?.accessModes?.length || isForOneNode(spec.accessModes) || isForOneNode(status?.accessModes);
}

export function externalUsesOf({ index }: StorageView, pod: Pod): readonly ExternalUse[] {
  const { namespace } = pod.metadata;
  return (pod.spec.volumes ?? []).flatMap((source) => {
    const claimName = claimNameOf(pod, source);
    if (claimName === undefined) return [];
    const ref = { kind: "PersistentVolumeClaim", name: claimName, ...(namespace && { namespace }) };
    const claim = index.usable<PersistentVolumeClaim>(ref);
    const volume = index.usable<PersistentVolume>({ kind: "PersistentVolume", name: claim?.spec?.volumeName ?? "" });
    const name = volume && uniqueVolumeName(volume);
    if (claim?.metadata.uid === undefined || volume === undefined || name === undefined) return [];
    // Anybody can name a volume in a claim.
    if (volume.spec?.claimRef?.uid !== claim.metadata.uid || isForeignClaim(pod, claim)) return [];
    return [{ name, claim, volume, isEphemeral: source.ephemeral !== undefined }];
  });
}

/** True if the pod has a single-writer volume that would pass to its replacement, and no annotation that says whether it is a singleton. */
export function isSingletonByVolume(view: StorageView, pod: Pod): boolean {
  if (pod.metadata.annotations?.[singletonAnnotation] !== undefined || isViewer(pod)) return false;
  return externalUsesOf(view, pod).some(({ claim, isEphemeral }) => !isEphemeral && isSingleWriter(claim));
}

/** The unfinished pods on any node that use a volume. Several PersistentVolumes can have its unique name. */
export function podsUsing({ index }: StorageView, name: string): readonly Pod[] {
  return index
    .find(volumesByUniqueName, name)
    .flatMap(({ object: { spec } }) =>
      index.find(podsByClaim, nameKey(spec?.claimRef?.namespace, spec?.claimRef?.name)),
    )
    .map(({ object }) => object)
    .filter((pod) => pod.spec.nodeName && !isPodFinished(pod) && !isViewer(pod));
}

/** The object may be invalid, so its fields must only be compared. */
export function driverNamed({ index }: StorageView, name: string): CsiDriver | undefined {
  return index.get({ group: storageGroup, kind: "CSIDriver", name })?.object;
}

/** True if the volume's driver has to attach it. As in Kubernetes, that includes a driver without a CSIDriver. */
export function needsAttach(view: StorageView, { spec }: PersistentVolume): boolean {
  return spec?.csi !== undefined && driverNamed(view, spec.csi.driver)?.spec?.attachRequired !== false;
}

/**
 * External volumes are the PersistentVolumes of CSI drivers and NFS servers, and standby volumes. A node gets one through two lists in the status of its Node.
 *
 * Controllers grant it in `volumesAttached`. The agent adds it to `volumesInUse` before it mounts it, in a write that expects the revision with the
 * grant, and removes it after the unmount. Both write the same object, so a grant is never withdrawn unseen while a mount begins.
 */
import type { Node } from "../types/core.ts";
import type { PersistentVolume } from "../types/storage.ts";
import { standbyIdOf, standbyProvisioner } from "./standby-volume.ts";

/** On a StorageClass or CSIDriver. `detach`: a detach revokes the node's access, so it may be forced. `none`, the default: it may not. */
export const fencingAnnotation: string = "revoada.dev/fencing";
/** The values of {@link fencingAnnotation}. */
export const fencingModes: readonly string[] = ["detach", "none"];
/** On the VolumeAttachments that controllers manage: the volume's unique name. */
export const attachedVolumeAnnotation = "revoada.dev/volume";
/** On a VolumeAttachment whose node has got the grant: the ids of that machine, separated by a space. */
export const grantedAnnotation = "revoada.dev/granted";

/** The name of an external volume in the status of a Node. Undefined for other volumes. */
export function uniqueVolumeName(volume: PersistentVolume): string | undefined {
  const { metadata, spec } = volume;
  const id = standbyIdOf(volume);
  if (id !== undefined) return `${standbyProvisioner}/${id}`;
  if (spec?.csi !== undefined) return `kubernetes.io/csi/${spec.csi.driver}^${spec.csi.volumeHandle}`;
  return spec?.nfs === undefined ? undefined : `kubernetes.io/nfs/${metadata.name}`;
}

/** True if the node may mount the volume with this unique name. */
export function isVolumeGranted(node: Node | undefined, name: string): boolean {
  return node?.status?.volumesAttached?.some((one) => one.name === name) === true;
}

/** True if the node may have mounted the volume with this unique name. */
export function isVolumeInUse(node: Node | undefined, name: string): boolean {
  return node?.status?.volumesInUse?.includes(name) === true;
}

/** The unique names of the volumes that a node was granted or has in use. */
export function volumesOfNode(node: Node | undefined): readonly string[] {
  const { volumesAttached = [], volumesInUse = [] } = node?.status ?? {};
  return [...new Set([...volumesAttached.map(({ name }) => name), ...volumesInUse])];
}

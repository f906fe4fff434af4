import type { ResourceRef } from "@revoada/fabric";
import { referenceTo } from "../helpers/objects.ts";
import type { PersistentVolume, StorageClass } from "../types/storage.ts";
import type { PersistentVolumeClaim } from "../types/volume.ts";

export type { PersistentVolume, StorageClass };

/** The built-in storage class. It works whether or not its object exists. */
export const localClass: string = "local-path";
/** Provisions a volume as a directory on the node of the claim's first pod. */
export const localProvisioner: string = "revoada.dev/local-path";
/** On a claim: the node that has its data. */
export const selectedNodeAnnotation: string = "volume.kubernetes.io/selected-node";
/** On a claim whose data is not a directory of a node. Its selected node only tells a provisioner where the volume is needed first. */
export const externalClaimAnnotation = "revoada.dev/external-volume";

const provisionerAnnotation = "pv.kubernetes.io/provisioned-by";
const hostnameLabel = "kubernetes.io/hostname";

/** The node that has a claim's data; undefined until its first pod is scheduled, and for CSI and NFS volumes. */
export function nodeOfClaim({ metadata }: PersistentVolumeClaim): string | undefined {
  const { annotations } = metadata;
  return annotations?.[externalClaimAnnotation] === undefined ? annotations?.[selectedNodeAnnotation] : undefined;
}

/** The first host name in a volume's node affinity. */
export function nodeOfVolume({ spec }: PersistentVolume): string | undefined {
  const requirements = (spec?.nodeAffinity?.required?.nodeSelectorTerms ?? []).flatMap(
    (term) => term.matchExpressions ?? [],
  );
  return requirements.find(({ key, operator }) => key === hostnameLabel && operator === "In")?.values?.[0];
}

/** A volume's directory; undefined for sources such as CSI or NFS. */
export function pathOfVolume({ spec }: PersistentVolume): string | undefined {
  return (spec?.local ?? spec?.hostPath)?.path;
}

/** The class that a claim requests. */
export function storageClassRef({ metadata, spec }: PersistentVolumeClaim): ResourceRef {
  const name = metadata.annotations?.["volume.beta.kubernetes.io/storage-class"] ?? spec?.storageClassName;
  return { group: "storage.k8s.io", kind: "StorageClass", name: name ?? localClass };
}

/** The name of the volume that is provisioned for a claim. */
export function localVolumeName({ metadata }: PersistentVolumeClaim): string {
  return `pvc-${metadata.uid}`;
}

function placedAt({ node, path }: { readonly node: string; readonly path: string }): PersistentVolume["spec"] {
  const onNode = { matchExpressions: [{ key: hostnameLabel, operator: "In", values: [node] }] } as const;
  return { local: { path }, nodeAffinity: { required: { nodeSelectorTerms: [onNode] } } };
}

/** A `local` or `hostPath` volume whose data has been copied to another directory. */
export function movedVolume(
  volume: PersistentVolume,
  place: { readonly node: string; readonly path: string },
): PersistentVolume {
  const { hostPath: _, ...spec } = volume.spec ?? {};
  return { ...volume, spec: { ...spec, ...placedAt(place) } };
}

/** The volume that a node publishes for a claim's directory. */
export function localVolume(
  claim: PersistentVolumeClaim,
  storageClass: StorageClass | undefined,
  place: { readonly node: string; readonly path: string },
): PersistentVolume {
  return {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: localVolumeName(claim), annotations: { [provisionerAnnotation]: localProvisioner } },
    spec: {
      accessModes: claim.spec?.accessModes ?? ["ReadWriteOnce"],
      capacity: claim.spec?.resources?.requests ?? {},
      claimRef: referenceTo(claim),
      ...placedAt(place),
      persistentVolumeReclaimPolicy: storageClass?.reclaimPolicy ?? "Delete",
      storageClassName: storageClassRef(claim).name,
      volumeMode: "Filesystem",
    },
    status: { phase: "Bound" },
  };
}

/** True for a provisioned volume whose claim is gone and whose data is to be deleted. */
export function isReclaimable({ metadata, spec, status }: PersistentVolume): boolean {
  const isProvisioned = metadata.annotations?.[provisionerAnnotation] === localProvisioner;
  return isProvisioned && status?.phase === "Released" && spec?.persistentVolumeReclaimPolicy === "Delete";
}

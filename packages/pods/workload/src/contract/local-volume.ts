import type { ResourceRef } from "@revoada/fabric";
import { referenceTo } from "../helpers/objects.ts";
import type { PersistentVolume, StorageClass } from "../types/storage.ts";
import type { PersistentVolumeClaim } from "../types/volume.ts";
import { uniqueVolumeName } from "./external-volume.ts";
import { asStandbyVolume, nextStandbyId, standbyIdAt, standbyIdOf, standbyPlaceOf } from "./standby-volume.ts";

export type { PersistentVolume, StorageClass };

/** The built-in storage class. It works whether or not its object exists. */
export const localClass: string = "local-path";
/** Provisions a volume as a directory on the node of the claim's first pod. */
export const localProvisioner: string = "revoada.dev/local-path";
/** On a claim: the node that has its data. */
export const selectedNodeAnnotation: string = "volume.kubernetes.io/selected-node";
/** On a claim whose data is not a directory of a node. Its selected node only tells a provisioner where the volume is needed first. */
export const externalClaimAnnotation = "revoada.dev/external-volume";

export const blockNeedsCsi = "needs a block device, which only CSI drivers provide";

/** Includes those of k3s, kind and minikube. */
const localProvisioners = new Set([localProvisioner, "rancher.io/local-path", "k8s.io/minikube-hostpath"]);
const provisionerAnnotation = "pv.kubernetes.io/provisioned-by";
const hostnameLabel = "kubernetes.io/hostname";

/** The node that has a claim's data; undefined until its first pod is scheduled, and for CSI and NFS volumes. */
export function nodeOfClaim({ metadata }: PersistentVolumeClaim): string | undefined {
  const { annotations } = metadata;
  return annotations?.[externalClaimAnnotation] === undefined ? annotations?.[selectedNodeAnnotation] : undefined;
}

/** The only host name that a volume's node affinity allows. If it allows more, the claim's first pod decides. */
export function nodeOfVolume({ spec }: PersistentVolume): string | undefined {
  const names = (spec?.nodeAffinity?.required?.nodeSelectorTerms ?? []).flatMap<string | undefined>(
    ({ matchExpressions = [] }) =>
      matchExpressions.find(({ key, operator }) => key === hostnameLabel && operator === "In")?.values,
  );
  return new Set(names).size === 1 ? names[0] : undefined;
}

/** A volume's directory; undefined for sources such as CSI or NFS. */
export function pathOfVolume({ spec }: PersistentVolume): string | undefined {
  return (spec?.local ?? spec?.hostPath)?.path;
}

/** Where a node keeps the data of a volume: in a directory, or as `standby:ID`. Undefined for CSI and NFS volumes. */
export function placeOfVolume(volume: PersistentVolume): string | undefined {
  return pathOfVolume(volume) ?? standbyPlaceOf(volume);
}

/** The class that a claim or a volume names. The empty name stands for no class. */
export function statedClassOf({ metadata, spec }: PersistentVolumeClaim | PersistentVolume): string | undefined {
  return metadata.annotations?.["volume.beta.kubernetes.io/storage-class"] ?? spec?.storageClassName;
}

/** The class that a claim requests, or that a volume has. */
export function storageClassRef(claim: PersistentVolumeClaim | PersistentVolume): ResourceRef {
  return { group: "storage.k8s.io", kind: "StorageClass", name: statedClassOf(claim) ?? localClass };
}

/** True if claims that name no class may get this one. */
export function isDefaultClass({ metadata: { annotations = {} } }: StorageClass): boolean {
  return ["storageclass", "storageclass.beta"].some(
    (prefix) => annotations[`${prefix}.kubernetes.io/is-default-class`] === "true",
  );
}

/** True if nodes provision the volumes of a class as directories. */
export function isLocalClass({ provisioner = "" }: StorageClass): boolean {
  return localProvisioners.has(provisioner);
}

/** True for a claim that asks for an existing volume, by name or by labels. */
export function choosesVolume({ spec }: PersistentVolumeClaim): boolean {
  return Boolean(spec?.volumeName || spec?.selector);
}

/** The mount options of a volume. As in kubelet, the older annotation comes first. */
export function mountOptionsOf({ metadata, spec }: PersistentVolume): readonly string[] {
  return metadata.annotations?.["volume.beta.kubernetes.io/mount-options"]?.split(",") ?? spec?.mountOptions ?? [];
}

/** The object of the built-in class. */
export function localStorageClass(isDefault: boolean): StorageClass {
  return {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name: localClass, annotations: { "storageclass.kubernetes.io/is-default-class": String(isDefault) } },
    provisioner: localProvisioner,
    reclaimPolicy: "Delete",
    volumeBindingMode: "WaitForFirstConsumer",
  };
}

/** Why an empty directory is not what a claim or its class asks for; undefined if it is. */
export function whyNoDirectory(
  claim: PersistentVolumeClaim,
  storageClass: StorageClass | undefined,
): string | undefined {
  const { spec = {} } = claim;
  const { name } = storageClassRef(claim);
  if (name === "" || choosesVolume(claim)) return "matches no available persistentvolume";
  if (spec.dataSource || spec.dataSourceRef) return "has a data source, which only CSI drivers support";
  if (spec.volumeMode === "Block") return blockNeedsCsi;
  if (storageClass === undefined)
    return name === localClass
      ? undefined
      : `needs storageclass "${name}": create it with the provisioner ${localProvisioner}`;
  if (!isLocalClass(storageClass))
    return `matches no available persistentvolume, and the provisioner ${storageClass.provisioner} creates none`;
  const unsupported = Object.keys(storageClass.parameters ?? {}).map((key) => `parameters.${key}`);
  if (storageClass.mountOptions?.length) unsupported.push("mountOptions");
  if (unsupported.length === 0) return undefined;
  return `has storageclass "${name}" with ${unsupported.join(", ")}, which local volumes do not support`;
}

/** The name of the volume that is provisioned for a claim. */
export function localVolumeName({ metadata }: PersistentVolumeClaim): string {
  return `pvc-${metadata.uid}`;
}

function placedAt({ node, path }: { readonly node: string; readonly path: string }): PersistentVolume["spec"] {
  const onNode = { matchExpressions: [{ key: hostnameLabel, operator: "In", values: [node] }] } as const;
  return { local: { path }, nodeAffinity: { required: { nodeSelectorTerms: [onNode] } } };
}

/** A volume whose data has been copied to another directory. A standby volume is filled from there, and keeps its former data under the former id. */
export function movedVolume(
  volume: PersistentVolume,
  place: { readonly node: string; readonly path: string },
): PersistentVolume {
  const id = standbyIdAt(place.path);
  if (id !== undefined) return asStandbyVolume(volume, { id, primary: place.node });
  if (standbyIdOf(volume) !== undefined)
    return asStandbyVolume(volume, { id: nextStandbyId(volume, place.path), primary: place.node, seed: place.path });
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

/** kube-scheduler binds a pod only once its claims have volumes, but only the node knows the path. It replaces this volume when it starts the pod. */
export function placeholderVolume(
  claim: PersistentVolumeClaim,
  storageClass: StorageClass | undefined,
  node: string,
): PersistentVolume {
  const volume = localVolume(claim, storageClass, { node, path: "" });
  const { local: _, ...spec } = volume.spec ?? {};
  return { ...volume, spec };
}

/** True for a volume that a node made, rather than an operator. */
export function isProvisioned({ metadata }: PersistentVolume): boolean {
  return metadata.annotations?.[provisionerAnnotation] === localProvisioner;
}

/** True for a provisioned volume that has no directory yet. */
export function isPlaceholder(volume: PersistentVolume): boolean {
  return isProvisioned(volume) && (pathOfVolume(volume) ?? uniqueVolumeName(volume)) === undefined;
}

/** True for a provisioned volume whose claim is gone and whose data is to be deleted. */
export function isReclaimable(volume: PersistentVolume): boolean {
  const { spec, status } = volume;
  return isProvisioned(volume) && status?.phase === "Released" && spec?.persistentVolumeReclaimPolicy === "Delete";
}

import type { KubernetesObject, LabelSelector, ObjectReference, Quantity } from "./meta.ts";
import type { NodeSelectorTerm } from "./pod.ts";
import type { NfsVolume } from "./volume.ts";

/** A kind of storage that claims can request. */
export interface StorageClass extends KubernetesObject {
  readonly provisioner?: string;
  readonly parameters?: Readonly<Record<string, string>>;
  readonly reclaimPolicy?: string;
  readonly volumeBindingMode?: string;
  readonly mountOptions?: readonly string[];
  readonly allowVolumeExpansion?: boolean;
  readonly allowedTopologies?: readonly {
    readonly matchLabelExpressions?: readonly { readonly key: string; readonly values: readonly string[] }[];
  }[];
}

/** A Secret of any namespace. */
export interface SecretReference {
  readonly name?: string;
  readonly namespace?: string;
}

/** The source of a PersistentVolume that a CSI driver manages. */
export interface CsiPersistentVolume {
  readonly driver: string;
  readonly volumeHandle: string;
  readonly readOnly?: boolean;
  readonly fsType?: string;
  readonly volumeAttributes?: Readonly<Record<string, string>>;
  readonly controllerPublishSecretRef?: SecretReference;
  readonly controllerExpandSecretRef?: SecretReference;
  readonly nodeStageSecretRef?: SecretReference;
  readonly nodePublishSecretRef?: SecretReference;
  readonly nodeExpandSecretRef?: SecretReference;
}

/** Storage for one claim. Sources that are not listed here cannot be mounted. */
export interface PersistentVolume extends KubernetesObject {
  readonly spec?: {
    readonly accessModes?: readonly string[];
    readonly capacity?: Readonly<Record<string, Quantity>>;
    readonly claimRef?: ObjectReference;
    readonly csi?: CsiPersistentVolume;
    /** Only that of a standby volume is mounted. */
    readonly flexVolume?: { readonly driver: string; readonly options?: Readonly<Record<string, string>> };
    readonly hostPath?: { readonly path: string; readonly type?: string };
    readonly local?: { readonly path: string };
    readonly nfs?: NfsVolume;
    readonly mountOptions?: readonly string[];
    readonly nodeAffinity?: { readonly required?: { readonly nodeSelectorTerms?: readonly NodeSelectorTerm[] } };
    readonly persistentVolumeReclaimPolicy?: string;
    readonly storageClassName?: string;
    readonly volumeAttributesClassName?: string;
    readonly volumeMode?: string;
  };
  readonly status?: { readonly phase?: string; readonly message?: string; readonly lastPhaseTransitionTime?: string };
}

/** What a CSI driver asks of the cluster. The kind is `CSIDriver`. */
export interface CsiDriver extends KubernetesObject {
  readonly spec?: {
    readonly attachRequired?: boolean;
    readonly fsGroupPolicy?: string;
    readonly podInfoOnMount?: boolean;
    readonly requiresRepublish?: boolean;
    readonly seLinuxMount?: boolean;
    readonly storageCapacity?: boolean;
    readonly tokenRequests?: readonly { readonly audience: string; readonly expirationSeconds?: number }[];
    readonly volumeLifecycleModes?: readonly string[];
  };
}

/** A CSI driver that has registered on a node. */
export interface CsiNodeDriver {
  readonly name: string;
  readonly nodeID: string;
  readonly topologyKeys?: readonly string[] | null;
  readonly allocatable?: { readonly count?: number };
}

/** The CSI drivers of the node with the same name. The kind is `CSINode`. */
export interface CsiNode extends KubernetesObject {
  readonly spec?: { readonly drivers?: readonly CsiNodeDriver[] | null };
}

/** How large a volume of a class can be on some nodes. The kind is `CSIStorageCapacity`. */
export interface CsiStorageCapacity extends KubernetesObject {
  readonly storageClassName?: string;
  readonly nodeTopology?: LabelSelector;
  readonly capacity?: Quantity;
  readonly maximumVolumeSize?: Quantity;
}

/** Asks a driver's attacher to make a volume available on a node. Its deletion asks for the detach. */
export interface VolumeAttachment extends KubernetesObject {
  readonly spec: {
    readonly attacher: string;
    readonly nodeName: string;
    readonly source: { readonly persistentVolumeName?: string };
  };
  readonly status?: {
    readonly attached?: boolean;
    readonly attachmentMetadata?: Readonly<Record<string, string>>;
    readonly attachError?: { readonly message?: string; readonly time?: string };
    readonly detachError?: { readonly message?: string; readonly time?: string };
  };
}

/** The fields of Kubernetes' objects that this package reads. */
import type { CatalogObject, ResourceRef } from "@revoada/fabric";

export type Strings = Readonly<Record<string, string>>;

export type Metadata = {
  readonly name: string;
  readonly namespace?: string;
  readonly uid?: string;
  readonly deletionTimestamp?: string;
  readonly finalizers?: readonly string[];
  readonly labels?: Strings;
  readonly annotations?: Strings;
};

export type SecretRef = { readonly name?: string; readonly namespace?: string };

export type CsiSource = {
  readonly driver: string;
  readonly volumeHandle?: string;
  readonly fsType?: string;
  readonly volumeAttributes?: Strings;
  readonly nodeStageSecretRef?: SecretRef;
  readonly nodePublishSecretRef?: SecretRef;
  readonly nodeExpandSecretRef?: SecretRef;
};

export type DriverSpec = {
  readonly attachRequired?: boolean;
  readonly fsGroupPolicy?: string;
  readonly podInfoOnMount?: boolean;
  readonly requiresRepublish?: boolean;
  readonly serviceAccountTokenInSecrets?: boolean;
  readonly tokenRequests?: readonly { readonly audience?: string; readonly expirationSeconds?: number }[];
  readonly volumeLifecycleModes?: readonly string[];
};

export type Attachment = {
  readonly metadata: Metadata;
  readonly spec: {
    readonly attacher: string;
    readonly nodeName: string;
    readonly source: { readonly persistentVolumeName: string };
  };
  readonly status?: { readonly attached?: boolean; readonly attachmentMetadata?: Strings };
};

export type Claim = {
  readonly metadata: Metadata;
  readonly status?: {
    readonly capacity?: Strings;
    readonly conditions?: readonly Strings[];
    readonly allocatedResourceStatuses?: Strings;
  };
};

export const storageGroup = "storage.k8s.io";

export function storageRef(kind: string, name: string): ResourceRef {
  return { group: storageGroup, kind, name };
}

export function contentOf<Content>(stored: CatalogObject | undefined): Content | undefined {
  return stored?.value as Content | undefined;
}

/** What the core gives its services, and the few things that it asks of them. */
import type { ClusterKeys } from "@revoada/access";
import {
  type Catalog,
  type ClusterAccess,
  type NodeId,
  type NodeService as AnyHostService,
  type ServiceHost,
  type ServiceKey,
  serviceKey,
  type ServiceProblem,
} from "@revoada/fabric";
import type { ClusterOperations } from "@revoada/formation";
import type { FaceReport } from "./faces/face-host.ts";
import type { TaskRunner } from "./thread/task-runner.ts";

/** The cluster's encryption keys, on a master. */
export interface EncryptionKeys {
  /** The text of a key file. */
  exportKeys(): Promise<string>;
  importKeys(keyFile: string): Promise<void>;
  /** Like `Catalog.restore`, but takes the authority, the token key and the revocations from the snapshot. */
  readonly restoreWithCredentials: Catalog["restore"];
  /** Decrypts a stored value with the text of a key file. Undefined if the value is not encrypted. */
  decryptWith(keyFile: string, key: Uint8Array, value: Uint8Array): Uint8Array | undefined;
}

/** A `ServiceHost` with the parts that only this host has. */
export interface CoreContext extends ServiceHost {
  readonly cluster: ClusterOperations;
  readonly access: ClusterAccess &
    Pick<
      ClusterKeys,
      | "serverCertificate"
      | "issuePodToken"
      | "isCurrentToken"
      | "shareNames"
      | "onChange"
      | "certificateProblems"
      | "credentials"
    > &
    Partial<Pick<ClusterKeys, "keyring">>;
  readonly keys: EncryptionKeys;
  /** The messages of all problems that certificates and services have now. Not for a service's own `problems`. */
  readonly reportedProblems: () => readonly string[];
  /** Those of the services, with their subjects. */
  readonly serviceProblems: () => readonly ServiceProblem[];
  /** The state of this node's faces, which start after the services. */
  readonly faceReports?: () => readonly FaceReport[];
  /** Runs work in the thread of faces. Only for the service of the controllers. */
  readonly tasks: TaskRunner;
}

/** A service of `@revoada/fabric` that may use all that this host gives it. */
export type NodeService<Needs = CoreContext> = AnyHostService<Needs>;

/** Wraps the catalog of the native face, through which snapshots are restored. */
export const faceCatalogKey: ServiceKey<(catalog: Catalog) => Catalog> = serviceKey("revoada.face-catalog");

/** Tells whether a member has volumes, which keeps it from being forgotten. */
export const hasVolumesKey: ServiceKey<(context: CoreContext, node: NodeId) => Promise<boolean>> =
  serviceKey("revoada.has-volumes");

/** Waits for an API to answer at an address that servers share, and resolves with the reason if it does not. */
export const apiProbeKey: ServiceKey<(address: string, port: number) => Promise<string | undefined>> =
  serviceKey("revoada.api-probe");

/** Tells whether the member with a name has a runtime, whose programs may outlast its removal. */
export const hasRuntimeKey: ServiceKey<(context: CoreContext, name: string) => Promise<boolean>> =
  serviceKey("revoada.has-runtime");

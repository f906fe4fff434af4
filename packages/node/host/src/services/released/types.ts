/** The names that programs knew before services had keys. Nothing is added here. */
import type { BackupContent, Backups } from "@revoada/backup";
import type { BackupStatus } from "@revoada/backup/internal";
import type { NodeBackups } from "@revoada/backup/internal/service";
import type { NodeService as OpenService, ServiceInstance as OpenInstance } from "@revoada/fabric";
import type { RuntimePlugin as PodRuntimePlugin, WorkloadOptions as PodWorkloadOptions } from "@revoada/pod-host";
import type {
  NetworkPolicyReport,
  NodePrograms,
  NodeRegistry,
  RuntimeContext as PodRuntimeContext,
  RuntimeReport,
} from "@revoada/pod-host/internal";
import type { AddressOrder, AddressReport } from "@revoada/pod-host/internal/client";
import type { CoreStatus } from "../../monitoring/status.ts";
import type { CoreNode } from "../../node-process.ts";
import type { CoreContext } from "../../service.ts";

/** A service of `@revoada/fabric` that may use all of a {@link ServiceContext}. */
export interface NodeService<Needs = ServiceContext> extends OpenService<Needs> {
  create(): ServiceInstance<Needs> | Promise<ServiceInstance<Needs>>;
}

/** A service during one run of one node. */
export interface ServiceInstance<Needs = ServiceContext> extends OpenInstance<Needs> {
  /** Like `offers`, for four fixed APIs. */
  readonly provides?: Provided;
}

/** Four APIs of the built-in services. Each has a key too. */
export interface Provided {
  readonly programs?: NodePrograms;
  /** The blobs of pushed images and files. */
  readonly heldBlobs?: () => Promise<BackupContent>;
  readonly backups?: NodeBackups;
  readonly registry?: NodeRegistry;
}

/** The node that a service runs on. */
export interface ServiceContext extends CoreContext {
  /** Like `service`, for four fixed APIs. */
  readonly provided: Provided;
}

/** The node that a runtime is opened on. */
export interface RuntimeContext extends ServiceContext, Omit<PodRuntimeContext, keyof ServiceContext> {}

/** A way to run the programs of pods, which may use all of a {@link ServiceContext}. */
export interface RuntimePlugin extends PodRuntimePlugin {
  open(context: RuntimeContext): ReturnType<PodRuntimePlugin["open"]>;
}

/** Options of `workloads()`. */
export interface WorkloadOptions extends PodWorkloadOptions {
  /** Such as `processes()` and `containers()`. A node without any runs no pods. */
  readonly runtimes?: readonly RuntimePlugin[] | undefined;
}

/** The result of `status`. Field names are stable. */
export interface NodeStatus extends CoreStatus {
  /** What runs the programs of pods here; empty where the settings switch on nothing. */
  readonly runtimes: readonly RuntimeReport[];
  /** Absent without `workloads()`, and in earlier releases, which enforce none. */
  readonly networkPolicies?: NetworkPolicyReport | undefined;
  /** On the masters of a cluster that uses backups. */
  readonly backup?: BackupStatus | undefined;
}

/** A running node. */
export interface HostedNode extends CoreNode {
  status(): NodeStatus;
  /** The cluster's floating addresses. Needs no quorum. */
  addresses(): Promise<AddressReport>;
  /** Changes the cluster's pool of floating addresses, which nodes with `workloads({ addresses })` or a pod network hold. Rejects with `ADDRESS_INVALID`. */
  setAddresses(order: AddressOrder): Promise<AddressReport>;
  /** Creates, verifies and restores backups. Needs the service `backups()`. */
  backups(): Promise<Backups>;
}

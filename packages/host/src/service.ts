import type { ClusterKeys } from "@revoada/access";
import type { BackupContent, BackupKeys, Backups, BackupStatus, BackupVolumes } from "@revoada/backup";
import type {
  Address,
  AgentAccess,
  ClusterAccess,
  NodeService as OpenService,
  ServiceHost,
  ServiceInstance as OpenInstance,
} from "@revoada/fabric";
import type { ClusterOperations } from "@revoada/formation";
import type { TaskRunner } from "./thread/task-runner.ts";

export type { ServiceProblem } from "@revoada/fabric";

/** A service of `@revoada/fabric` that may use all of a {@link ServiceContext}. */
export interface NodeService<Needs = ServiceContext> extends OpenService<Needs> {
  create(): ServiceInstance<Needs> | Promise<ServiceInstance<Needs>>;
}

/** A service during one run of one node. */
export interface ServiceInstance<Needs = ServiceContext> extends OpenInstance<Needs> {
  /** What it offers to the node and the other services. */
  readonly provides?: Provided;
}

/** What services offer each other. */
export interface Provided {
  readonly programs?: NodePrograms;
  /** The blobs of pushed images and files. */
  readonly heldBlobs?: () => Promise<BackupContent>;
  readonly backups?: { open(): Promise<Backups>; status(): BackupStatus | undefined };
  /** The node's image registry: its configured addresses, and a URL on loopback that needs no token for pulls. */
  readonly registry?: { readonly addresses: readonly Address[]; url(): Promise<string> };
}

/** The programs of a node. */
export interface NodePrograms {
  /** Logs, commands and ports of pods, on whatever node they run. */
  readonly agents: AgentAccess;
  readonly podRange: string | undefined;
  /** The link for floating addresses, if the node was given one. */
  readonly addressInterface?: string | undefined;
  readonly diskReserveBytes: number | undefined;
  reports(): readonly RuntimeReport[];
  /** True if a program of this node may be using a PersistentVolumeClaim. */
  usesClaim?(claim: { readonly namespace: string; readonly name: string }): Promise<boolean>;
  /** Runs work while pods of this node are frozen. */
  readonly whileFrozen?: BackupVolumes["whileFrozen"];
  readonly checkFreezer?: BackupVolumes["checkFreezer"];
  networkPolicies?(): NetworkPolicyReport | undefined;
  /** The node stops and will come back. */
  prepareStop(): Promise<void>;
  /** Hands over what the node cannot once it has left. The result undoes that, in case the cluster refuses. */
  prepareLeave?(): Promise<() => void>;
  /** Stops all programs for good. Their volumes stay. */
  end(): Promise<void>;
}

/** The state of a runtime or of Service forwarding, as `status` shows it. */
export interface RuntimeReport {
  readonly name: string;
  readonly state: "running" | "starting" | "unused";
  /** The version or mode. */
  readonly detail?: string;
  readonly error?: string;
}

/** The state of NetworkPolicies on a node, as `status` shows it. */
export interface NetworkPolicyReport {
  /** `unknown` until the node has reached a quorum. Its earlier rules stay in force meanwhile. */
  readonly mode: "enforced" | "paused" | "unknown";
  /** How many the cluster has. Absent on a node that runs no pods. */
  readonly policies?: number;
  /** How many pods of this node they isolate. */
  readonly isolatedPods?: number;
  readonly problems: readonly string[];
}

/** A `ServiceHost` with the parts that only this host has. */
export interface ServiceContext extends ServiceHost {
  readonly cluster: ClusterOperations;
  readonly access: ClusterAccess &
    Pick<ClusterKeys, "serverCertificate" | "issuePodToken" | "isCurrentToken" | "shareNames" | "onChange">;
  /** The encryption keys, on a master. */
  readonly keys: BackupKeys;
  readonly provided: Provided;
  /** Runs the built-in controllers and those of faces. Not for other services. */
  readonly tasks: TaskRunner;
}

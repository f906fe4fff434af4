import type { PodAccess } from "@revoada/fabric";
import type { BackupVolumes } from "./volumes/backup-access.ts";

/** The programs of a node. */
export interface NodePrograms extends PodAccess {
  /** The link for floating addresses, if the node was given one. */
  readonly addressInterface?: string | undefined;
  /** Checks which floating addresses the machine could hold, which starts programs. */
  addressFit?(): Promise<AddressFit>;
  readonly diskReserveBytes: number | undefined;
  reports(): readonly RuntimeReport[];
  /** True if a program of this node may be using a PersistentVolumeClaim. */
  usesClaim?(claim: { readonly namespace: string; readonly name: string }): Promise<boolean>;
  /** Runs work while pods of this node are frozen. */
  readonly whileFrozen?: BackupVolumes["whileFrozen"];
  readonly checkFreezer?: BackupVolumes["checkFreezer"];
  diskPlaces?(): Promise<DiskPlaces>;
  networkPolicies?(): NetworkPolicyReport | undefined;
  /** The node stops and will come back. */
  prepareStop(): Promise<void>;
  /** Hands over what the node cannot once it has left. The result undoes that, in case the cluster refuses. */
  prepareLeave?(): Promise<() => void>;
  /** Stops all programs for good. Their volumes stay. */
  end(): Promise<void>;
}

/** Where the programs of a node keep files outside of claims. */
export interface DiskPlaces {
  /** A directory of each runtime that has images. */
  readonly images: readonly string[];
  /** Each with the uid of its pod. */
  readonly logs: readonly { readonly pod: string; readonly path: string }[];
  /** The `emptyDir` volumes on disk. */
  readonly scratch: DiskPlaces["logs"];
}

/** Which floating addresses a node could hold. */
export interface AddressFit {
  /** As it would gossip that. */
  readonly offer: string;
  /** Why it holds none at all. */
  readonly problem?: string | undefined;
  /** Why it could not forward Services. */
  readonly forwardingProblem?: string | undefined;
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

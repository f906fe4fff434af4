import type { ClusterId } from "../ids.ts";
import type { AppsQuestion, AppsReport } from "./apps.ts";
import type { Incident } from "./incident.ts";
import type { RiskReport } from "./risks.ts";

/** The cluster's health as one node sees it. */
export interface OverviewHealth {
  readonly clusterId: ClusterId;
  readonly condition: "forming" | "healthy" | "degraded" | "no-quorum";
  /** What is wrong with the cluster or this node. */
  readonly problems: readonly string[];
  /** Present while this node reaches no quorum. Roles, objects, incidents, addresses, volumes and backups are then old; liveness is not. */
  readonly stale?: { readonly sinceMs?: number | undefined; readonly remedy: string } | undefined;
  /** While members run different releases: which ones are behind, and what waits for them. */
  readonly upgrade?: string | undefined;
  /** For how long a silent node keeps its session, by the active strategy. */
  readonly sessionTtlMs?: number | undefined;
}

/** The state of the cluster's backups. */
export interface OverviewBackup {
  /** The last whole backup. */
  readonly last?: { readonly id: string; readonly finishedMs: number; readonly bytes: number } | undefined;
  readonly schedule?: string | undefined;
  readonly problem?: string | undefined;
}

/** Whether a backup holds the data of a PersistentVolumeClaim. */
export interface OverviewClaimBackup {
  readonly namespace: string;
  readonly name: string;
  /** When the newest backup that holds it began. Absent if none does. */
  readonly savedMs?: number | undefined;
  /** Why backups leave it out. */
  readonly excluded?: string | undefined;
  /** True if nobody has chosen that, so that no backup is whole. */
  readonly isUnchosen?: boolean | undefined;
  /** The relative paths in it that backups leave out. */
  readonly without?: readonly string[] | undefined;
}

/** Whether a backup holds data that programs write outside of claims. */
export interface OverviewPathBackup extends Omit<OverviewClaimBackup, "namespace" | "name"> {
  /** `NODE:/PATH`, the `SERVER:/PATH` of a share, the `NAMESPACE/VOLUME` of a pod's own CSI volume, or `default/UNIT` for a unit's state. */
  readonly name: string;
  /** Present for a path of a node. */
  readonly path?: string | undefined;
  /** Those whose programs write to it. */
  readonly namespaces: readonly string[];
}

/** Where the backups go. */
export interface OverviewRepository {
  /** Without credentials. */
  readonly location: string;
  /** For a directory: the masters that answer and have it, each with the host of the file server if it is a network mount there. */
  readonly holders?: readonly { readonly node: string; readonly server?: string | undefined }[] | undefined;
}

/** A floating address that is in use. */
export interface OverviewAddress {
  readonly address: string;
  /** `api`, and Services as `namespace/name`. */
  readonly users: readonly string[];
  /** The name of the node that has it. */
  readonly holder?: string | undefined;
  /** True if it has a holder, and answers none of the nodes that probe it. */
  readonly isUnreachable?: boolean | undefined;
  readonly problem?: string | undefined;
  /** Present if no node can serve it as things are: the cause, and the command that helps. */
  readonly remedy?: string | undefined;
}

/** A PersistentVolumeClaim. */
export interface OverviewVolume {
  readonly namespace: string;
  readonly name: string;
  /** `local`, `hostPath`, `standby`, `nfs` or `csi`. Absent until it has a volume. */
  readonly kind?: string | undefined;
  /** The node of a local volume, or the primary of a standby volume. */
  readonly node?: string | undefined;
  /** Its standbys. One that has no copy yet has no age. */
  readonly copies?: readonly { readonly node: string; readonly ageMs?: number | undefined }[] | undefined;
  readonly capacityBytes?: number | undefined;
  /** The unfinished pods that have it. */
  readonly users: readonly string[];
  /** As in `revoada volume ls`, such as `bound` or `node down`. */
  readonly state: string;
  readonly reason?: string | undefined;
}

/**
 * What operators ask about a cluster. Nothing is filtered by user: a face authorizes what it shows.
 *
 * No call needs a quorum. On a node without a replica, all but `health` reject if no replica answers, or with `CLUSTER_NODE_RESTRICTED`.
 */
export interface ClusterOverview {
  health(): Promise<OverviewHealth>;
  /** The newest first. */
  incidents(): Promise<readonly Incident[]>;
  /** The signed blocks of an incident, for `verifyIncident` of `@revoada/attest-blake3/verify`. Undefined if there is no such incident. */
  evidence(incident: string): Promise<Uint8Array | undefined>;
  /** Undefined if the cluster does not use backups. */
  backup(): Promise<OverviewBackup | undefined>;
  /** The claims that have data, whether or not the cluster uses backups. */
  claimBackups?(): Promise<readonly OverviewClaimBackup[]>;
  /** The same for the paths of machines, and for shares without a claim. */
  pathBackups?(): Promise<readonly OverviewPathBackup[]>;
  /** Undefined if none is configured. It asks the masters, and so needs a quorum. */
  repository?(): Promise<OverviewRepository | undefined>;
  addresses(): Promise<readonly OverviewAddress[]>;
  /** Reads all pods, so do not call it every second. */
  volumes(): Promise<readonly OverviewVolume[]>;
  /** Waits a moment at most. Undefined on a node without the service `risks`. */
  risks?(): Promise<RiskReport | undefined>;
  /** Sends no request to an app. With `details` it waits a moment at most. Undefined on a node without the service `apps`. */
  apps?(question?: Pick<AppsQuestion, "details">): Promise<AppsReport | undefined>;
}

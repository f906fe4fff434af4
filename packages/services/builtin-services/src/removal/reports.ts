/** The newest backup that holds a volume, and the relative paths that backups leave out of that. `unknown` if no node could tell. */
export type LastBackup =
  | { readonly id: string; readonly startedMs: number; readonly without?: readonly string[] }
  | "none"
  | "unknown";

/** A local volume, or a path that apps write to, that the cluster loses with its node. */
export interface LostVolume {
  /** The name of the PersistentVolume, or `NODE:/PATH`. */
  readonly volume: string;
  readonly isPath?: boolean | undefined;
  /** Absent if the volume was kept after the deletion of its claim. */
  readonly claim?: { readonly namespace: string; readonly name: string } | undefined;
  readonly backup: LastBackup;
}

/** What the backups have of a cluster. */
export interface LastBackups {
  readonly whole: LastBackup;
  /** All volumes that a claim has used, of any kind. */
  readonly volumes: readonly LostVolume[];
  /** The paths of machines that apps write to. */
  readonly paths?: readonly LostVolume[] | undefined;
}

/** A present or former member. It has at least one of the two. */
export interface RemovalTarget {
  readonly id?: string | undefined;
  /** Absent if another machine has it now. */
  readonly name?: string | undefined;
}

/** What the removal of a node costs. */
export interface RemovalPlan extends RemovalTarget {
  readonly isAlive: boolean;
  readonly volumes: readonly LostVolume[];
  /** The claims that go on with a standby copy, as `namespace/name`. */
  readonly copied?: readonly string[] | undefined;
  /** The CSI, NFS and standby volumes that it holds. */
  readonly attached: readonly string[];
  /** Its pods that no controller replaces, as `namespace/name`. */
  readonly barePods: readonly string[];
  /** What to do first, if this node reaches no quorum. */
  readonly noQuorum?: string | undefined;
}

/** A claim, as `revoada volume ls` shows it. */
export interface VolumeLine {
  readonly namespace: string;
  readonly name: string;
  /** `local`, `hostPath`, `standby`, `nfs` or `csi`. Absent until it has a volume. */
  readonly kind?: string | undefined;
  /** The name of its PersistentVolume. */
  readonly volume?: string | undefined;
  /** The node and directory of a local volume. */
  readonly node?: string | undefined;
  readonly path?: string | undefined;
  readonly capacityBytes?: number | undefined;
  /** True for a standby volume without a limit. It has no `capacityBytes`. */
  readonly isUnlimited?: boolean | undefined;
  /** What a local volume takes on its disk, if its node measured that in time. */
  readonly usedBytes?: number | undefined;
  /** The standbys of a standby volume. One that has no copy yet has no age. */
  readonly copies?: readonly { readonly node: string; readonly ageMs?: number | undefined }[] | undefined;
  /** The directories with writes that a failover left behind, or with files in which a copy differed from the primary. */
  readonly setAside?:
    | readonly { readonly node: string; readonly path: string; readonly isDifference?: boolean }[]
    | undefined;
  /** The oldest of the last verifications on the nodes that answer. Absent if one of them has had none. */
  readonly verifiedAtMs?: number | undefined;
  /** The nodes whose pools of a standby volume are known to be damaged. */
  readonly damagedOn?: readonly string[] | undefined;
  /** The unfinished pods that have it. */
  readonly users: readonly string[];
  readonly state: "pending" | "bound" | "held" | "deleting" | "missing" | "node down" | "node gone";
  /** Why it is held, such as `moving to node b`. */
  readonly reason?: string | undefined;
}

/** A step in the move of one claim. The last is `moved`, or `unchanged` if it was on the target before. */
export interface MoveProgress {
  readonly step: "stopping" | "copying" | "verifying" | "moved" | "unchanged";
  readonly namespace: string;
  readonly name: string;
  readonly from: string;
  readonly to: string;
  readonly bytes: number;
  /** True for a standby volume, of which only changes are sent. */
  readonly isIncremental?: boolean;
  /** An estimate; 0 if there is none. */
  readonly totalBytes: number;
}

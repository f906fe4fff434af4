/** What `revoada df` shows. */

/** Bytes on disk, by purpose. Each byte is in one of them, and in `totalBytes`. */
export interface Amounts {
  /** The files of claims, of machines' paths and of `emptyDir` volumes. */
  readonly dataBytes: number;
  /** What the points of standby volumes keep beyond their files, on the primaries. */
  readonly historyBytes: number;
  /** What standbys keep, with their history. */
  readonly copyBytes: number;
  /** What {@link DiskUsage.removable} lists. */
  readonly setAsideBytes: number;
  /** The room that pools hold for the next writes. */
  readonly spareBytes: number;
  readonly imageBytes: number;
  readonly logBytes: number;
  /** The rest of the data directory: the log, the store, snapshots and caches. */
  readonly otherBytes: number;
  readonly totalBytes: number;
}

/** The amounts of an app or of a machine. */
export interface NamedAmounts extends Amounts {
  readonly name: string;
}

/** An app, a claim that no app uses, or `(no app)`. */
export interface AppUsage extends NamedAmounts {
  readonly machines: readonly NamedAmounts[];
}

/** A machine that has answered. */
export interface MachineUsage extends NamedAmounts {
  /** Of the disk of its data directory. */
  readonly diskBytes: number;
  readonly freeBytes: number;
}

/** Data that no app reads, and how to delete it. */
export interface Removable {
  readonly kind: "failover" | "restore" | "deletion" | "unused" | "history";
  readonly app: string;
  /** The claim, path or Compose project that it comes from, if that is known. */
  readonly source?: string | undefined;
  /** Its id, if it is a whole pool. */
  readonly pool?: string | undefined;
  readonly nodes: readonly string[];
  /** On all those nodes. */
  readonly bytes: number;
  /** The least time until it goes by itself. Absent if it stays until its owner deletes it. */
  readonly goesInMs?: number | undefined;
  /** It also needs a whole backup of its source first. */
  readonly awaitsBackup?: boolean | undefined;
  /** For files, it must run on their node. Absent without a quorum, when this node may not know what is in use. */
  readonly command?: string | undefined;
}

/** Where the room of a cluster's disks goes. */
export interface DiskUsage {
  /** The largest first. */
  readonly apps: readonly AppUsage[];
  readonly machines: readonly MachineUsage[];
  /** The machines that are in no figure. */
  readonly missing: readonly { readonly name: string; readonly why: string }[];
  readonly removable: readonly Removable[];
  readonly warnings: readonly string[];
}

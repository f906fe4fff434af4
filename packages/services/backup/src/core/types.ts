import type { FileOrder } from "@revoada/pod-host/internal/keys";

/** A restic repository. */
export interface BackupRepository {
  /** An absolute directory, or a location such as `s3:host/bucket` or `sftp:host:/path`. */
  readonly location: string;
  readonly password: string;
  /** Variables for restic, such as `AWS_ACCESS_KEY_ID`. */
  readonly environment?: Readonly<Record<string, string>> | undefined;
}

/** How many whole backups to keep: the latest ones, and the last one of each day, week and month that has one, in UTC. */
export interface BackupRetention {
  readonly last: number;
  readonly daily: number;
  readonly weekly: number;
  readonly monthly: number;
}

/** A cluster's settings, without credentials. */
export interface BackupSettings {
  readonly location: string;
  /** For a directory: the hash of its `config` file, by which a master knows that it has the repository. */
  readonly fingerprint?: string | undefined;
  /** As for a CronJob, in UTC. */
  readonly schedule?: string | undefined;
  /** When the schedule was set. */
  readonly sinceMs: number;
  /** When the settings were last stored. */
  readonly changedMs?: number | undefined;
  readonly keep: BackupRetention;
  readonly maxFreezeMs: number;
  /** When the newest backup of each volume is verified, and when that was set. */
  readonly verify?: { readonly schedule: string; readonly sinceMs: number } | undefined;
  /** True once a schedule that is absent has been turned off. Settings of earlier releases lack it, and get the default schedules. */
  readonly hasDefaults?: boolean | undefined;
  /** The volumes, paths and directories that backups leave out. */
  readonly exclude?: readonly string[] | undefined;
  /** The paths that backups have whatever their size. */
  readonly include?: readonly string[] | undefined;
}

/** What a cluster stores about its backups. */
export interface BackupState {
  readonly settings?: BackupSettings | undefined;
  /** The last whole backup. */
  readonly success?:
    | { readonly id: string; readonly startedMs: number; readonly finishedMs: number; readonly bytes: number }
    | undefined;
  /** The last of `count` attempts since then. Without `failedMs` it is running or was interrupted, and `error` is that of the one before. */
  readonly attempt?:
    | {
        readonly node: string;
        readonly count: number;
        readonly startedMs: number;
        readonly failedMs?: number;
        readonly error?: string | undefined;
        /** True if it was stored, and lacks only data for which an owner has yet to choose. A repetition would not help. */
        readonly lacksChoice?: boolean | undefined;
      }
    | undefined;
  /** The paths, as `NODE:/PATH`, at which the last backup found nothing to save. */
  readonly emptyPaths?: readonly string[] | undefined;
  /** The newest backup that holds each PersistentVolume, by its uid, and each path, by `NODE:/PATH`. Undefined while that is not known. */
  readonly copies?: Readonly<Record<string, { readonly id: string; readonly startedMs: number }>> | undefined;
  /** The last verification of the newest backups. `warning` says what it could not check. */
  readonly verification?:
    | {
        readonly finishedMs: number;
        readonly error?: string | undefined;
        readonly warning?: string | undefined;
        /** Since when they fail. Retention keeps all backups from before: they may be the last good ones. */
        readonly failingSinceMs?: number | undefined;
      }
    | undefined;
  /** When a backup or a verification was last cancelled. Its schedule continues at its next time. */
  readonly cancelledMs?: { readonly backup?: number; readonly verification?: number } | undefined;
  /** Why the next backup cannot be whole. */
  readonly obstacle?: string | undefined;
  /** Why old backups were not deleted after the last one. */
  readonly retentionError?: string | undefined;
  /** The cluster whose credentials this one has taken over. */
  readonly restoredFrom?: string | undefined;
}

/** The stored state, and what it means now. */
export interface BackupStatus extends BackupState {
  /** Such as `backup on attic`. */
  readonly running?: string | undefined;
  readonly nextMs?: number | undefined;
  readonly nextVerificationMs?: number | undefined;
  readonly isFailed: boolean;
  readonly isStale: boolean;
  readonly problem?: string | undefined;
}

/** A backup in a repository. */
export interface BackupSummary {
  readonly id: string;
  readonly cluster: string;
  readonly startedMs: number;
  /** `partial`: it lacks data that nobody chose to leave out. `incomplete`: it is running or was interrupted, or parts of it were deleted. */
  readonly state: "whole" | "partial" | "incomplete";
  readonly bytes: number;
}

/** A backup in a list. */
export interface ListedBackup extends BackupSummary {
  /** The volumes of which no later backup of its cluster has a sound copy with files. Retention keeps it for them. */
  readonly newestOf?: readonly string[];
  /** The volumes that were copied under a running program. */
  readonly unsound?: readonly string[];
}

/** The result of a backup, a verification or a restore. */
export interface BackupReport extends BackupSummary {
  readonly blobs: number;
  /** Each by `namespace/claim` or `NODE:/PATH`, with its node and how it was copied. */
  readonly volumes: readonly {
    readonly name: string;
    readonly node: string;
    readonly bytes: number;
    readonly method: string;
    /** For a path: those whose programs write to it. */
    readonly namespaces?: readonly string[] | undefined;
  }[];
  /** What is not included, and what else the operator must know. */
  readonly notes: readonly string[];
  /** After a restore under another name: the commands to look at the copy, and to remove it. */
  readonly copy?: { readonly namespace: string; readonly look: readonly string[]; readonly remove: string };
}

/** The step that is under way. */
export interface BackupProgress {
  readonly step: string;
  readonly bytes: number;
  /** 0 if it is not known. */
  readonly totalBytes: number;
  /** True if `step` is no step, but what the operator must know before anything changes. The report repeats it. */
  readonly isWarning?: boolean | undefined;
}

/** Changes of the settings. What is left out stays. */
export interface ConfigureOrder {
  /** Created if it does not exist. */
  readonly repository?: BackupRepository | undefined;
  /** `off` ends the schedule, which at first is daily. */
  readonly schedule?: string | undefined;
  /** When to verify the newest backup of each volume, or `off`. At first weekly. */
  readonly verifySchedule?: string | undefined;
  /** More data to leave out: `namespace/claim`, `[NODE:]/PATH`, a directory in one of those, or the `SERVER:/PATH` of a share. */
  readonly exclude?: readonly string[] | undefined;
  /** Names to take off that list, and paths to copy whatever their size. */
  readonly include?: readonly string[] | undefined;
  readonly keep?: Partial<BackupRetention> | undefined;
  /** How long pods may stay frozen, and how long the hooks of a namespace may run. */
  readonly maxFreezeMs?: number | undefined;
}

/** Chooses the repository. */
export interface RepositoryOrder {
  /** Default: the configured one. */
  readonly repository?: BackupRepository | undefined;
}

/** Chooses a backup. */
export interface BackupOrder extends RepositoryOrder {
  /** An id, or `latest` for the last whole one. */
  readonly id: string;
}

/** The backups to delete. */
export interface DeleteOrder extends RepositoryOrder {
  readonly ids: readonly string[];
  /** Allows deleting the newest copy of a volume, the last whole backup, or a backup of another cluster. */
  readonly force?: boolean | undefined;
}

/** What to restore, and where. */
export interface RestoreOrder extends BackupOrder {
  /** Only the data of this `namespace/claim`, or of this `[NODE:]/PATH` of a machine. */
  readonly claim?: string | undefined;
  /** Only the objects and claims of this namespace. Not with `claim`. */
  readonly namespace?: string | undefined;
  /** Restores `namespace` under this name, as a copy that reaches nothing and that nothing reaches. With `replace`, an earlier copy is deleted first. */
  readonly as?: string | undefined;
  /** With `as`: a claim of `namespace`. `id` is then the number of a point of its history, and no repository is needed. */
  readonly historyOf?: string | undefined;
  /** Lets pods start on files that were copied under a running program. */
  readonly allowUnsound?: boolean | undefined;
  /** Goes on although a node cannot get an image. Its pods then wait for it. Not with `claim`. */
  readonly allowMissingImages?: boolean | undefined;
  /** Volumes to treat as if the backup lacked them, by `namespace/claim`. Not with `claim`. */
  readonly skip?: readonly string[] | undefined;
  /** The nodes of this cluster that take the place of nodes in the backup, by the names of those. */
  readonly nodes?: Readonly<Record<string, string>> | undefined;
  /** Quantities such as `20Gi`, or `none` for no limit, by `namespace/claim`. The key `*` stands for the only volume. */
  readonly sizes?: Readonly<Record<string, string>> | undefined;
  /** The names of local or standby classes, by `namespace/claim`. The key `*` stands for all other volumes. */
  readonly classes?: Readonly<Record<string, string>> | undefined;
  /** Allows replacing a claim's data, or the resources of a namespace or a cluster that is in use. */
  readonly replace?: boolean | undefined;
  /** Ends the operations that work on the Compose projects that it restores. Without `claim`, so does `replace`. */
  readonly takeOver?: boolean | undefined;
  readonly dryRun?: boolean | undefined;
}

/** What to read of a backup. */
export interface BackupFileOrder extends BackupOrder, FileOrder {
  /** As `namespace/claim`, or the `[NODE:]/PATH` of a machine. */
  readonly claim: string;
}

/** The backup that files come from. */
export interface FileSource extends Pick<BackupSummary, "id" | "startedMs"> {
  readonly notes: readonly string[];
}

/** The source comes before the first bytes. */
export type FileAnswer =
  | { readonly progress: BackupProgress }
  | { readonly source: FileSource }
  | { readonly bytes: Uint8Array };

import { type OverviewRepository, type ServiceKey, serviceKey } from "@revoada/fabric";
import type { Backups } from "../backups.ts";
import type { BackupStatus } from "../core/types.ts";
import type { BackupContent, ReadAppPoint } from "../host.ts";

/** The backups of a node. */
export interface NodeBackups {
  /** Loads the code. */
  open(): Promise<Backups>;
  /** Known on the voters of a cluster that uses backups. */
  status(): BackupStatus | undefined;
  /** Where the configured repository is, without opening it. Loads the code. */
  repository?(): Promise<OverviewRepository | undefined>;
}

/** Offered by `backups()`. */
export const backupsKey: ServiceKey<NodeBackups> = serviceKey("revoada.backups");

/** The blobs of pushed images and files. Without it, a backup holds none. */
export const backupContentKey: ServiceKey<() => Promise<BackupContent>> = serviceKey("revoada.backup-content");

/** Without it, no copy can be made from the history of a project. */
export const appPointKey: ServiceKey<ReadAppPoint> = serviceKey("revoada.app-point");

/** Tells whether a node could hold an IPv4 address. Without it, a restore keeps any floating address. */
export const linkCheckKey: ServiceKey<(address: string) => boolean> = serviceKey("revoada.link-check");

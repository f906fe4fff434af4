import type {
  Catalog,
  Clock,
  ClusterNodes,
  ContentHash,
  LeaseId,
  Logger,
  Messenger,
  Metrics,
  ObjectCatalog,
  Protocol,
  Random,
  RestoredEntry,
} from "@revoada/fabric";
import type { ArchiveFiles, BackupVolumes, ClaimName } from "@revoada/pod-host/internal/keys";
import type { KubernetesObject } from "@revoada/workload/objects";

/** The cluster's encryption keys and credentials. */
export interface BackupKeys {
  /** The text of a key file. */
  exportKeys(): Promise<string>;
  importKeys(keyFile: string): Promise<void>;
  /** Like `Catalog.restore`, but takes the authority, the token key and the revocations from the snapshot. */
  readonly restoreWithCredentials: Catalog["restore"];
}

/** The blobs of pushed images and files. */
export interface BackupContent {
  list(): Promise<readonly ContentHash[]>;
  /** Rejects, before it yields a byte, if no node has the blob. */
  read(hash: ContentHash, signal: AbortSignal): AsyncIterable<Uint8Array>;
  /** The value that an entry of a snapshot refers to, if it is stored as a blob. */
  largeValue?(entry: RestoredEntry, signal: AbortSignal): Promise<Uint8Array | undefined>;
  /** Verifies and replicates a blob, and keeps it for as long as the lease. */
  put(hash: ContentHash, chunks: AsyncIterable<Uint8Array>, lease: LeaseId): Promise<void>;
  /** The images with these digests that the cluster lacks, and the `records` of a snapshot have. */
  lostImages?(digests: ReadonlySet<string>, records: ReadonlyMap<string, string>): Promise<readonly LostImage[]>;
}

/** A pushed image that the cluster has deleted since a backup. */
export interface LostImage {
  readonly name: string;
  readonly hashes: readonly ContentHash[];
  /** Makes it pullable by its digest, once all its blobs have been put. */
  link(): Promise<void>;
}

/** A Compose project at a point of its history. */
export interface AppPointSource {
  /** With their images pinned, and with the namespace and its claims. */
  readonly objects: readonly KubernetesObject[];
  readonly atMs: number;
  /** The one that has the files. */
  readonly node: string;
  readonly estimatedBytes: number;
  archive(): AsyncIterable<Uint8Array>;
}

/** Rejects unless the claim is that of a project, and the point has its objects. */
export type ReadAppPoint = (claim: ClaimName, point: number, signal: AbortSignal) => Promise<AppPointSource>;

/** What backups need of the node that they run on. */
export interface BackupHost {
  readonly clusterId: string;
  readonly nodeName: string;
  /** The data directory. Caches and temporary files go into its folder `backup-work`. */
  readonly directory: string;
  /** The name or path of the program. */
  readonly restic: string;
  readonly nodes: Pick<ClusterNodes, "list" | "formation">;
  readonly transport: Pick<Messenger, "localId" | "open">;
  /** The host passes its streams to `serve`. */
  readonly protocol: Protocol;
  /** It must encrypt private keys that begin with `secret/`. */
  readonly catalog: Catalog;
  readonly objects: ObjectCatalog;
  readonly keys: BackupKeys;
  readonly content: (() => Promise<BackupContent>) | undefined;
  readonly volumes: BackupVolumes | undefined;
  readonly readAppPoint?: ReadAppPoint | undefined;
  readonly readArchiveFiles?: ArchiveFiles | undefined;
  /** True if this node could hold an IPv4 address. Default: any. */
  readonly isOnLink?: (address: string) => boolean;
  /** The value of an entry while its snapshot is being read: decrypted with a key file, or fetched if it is stored as a blob. Default: as stored. */
  readonly plainValue?: (entry: RestoredEntry, keyFile: string, signal: AbortSignal) => Promise<Uint8Array>;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

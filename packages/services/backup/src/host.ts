import type {
  AgentAccess,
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
import type { ByteSource } from "@revoada/utils";
import type { NodeAgent } from "@revoada/workload/agent";
import type { KubernetesObject } from "@revoada/workload/objects";
import type { FileOrder } from "./core/types.ts";
import type { RestoredPools } from "./pools.ts";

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

/** A PersistentVolumeClaim. */
export interface ClaimName {
  readonly namespace: string;
  readonly name: string;
}

/** The local volumes of a node. */
export interface BackupVolumes extends Pick<NodeAgent, "whileFrozen"> {
  /** The parent of their directories. */
  readonly directory: string;
  /** Has a file for each directory that a restore may still delete. The host removes it before a pod uses the directory of that name. */
  readonly stagedMarks: string;
  /** The disk space that temporary copies must leave free. */
  readonly reserveBytes: number;
  readonly agents: AgentAccess;
  /** Rejects as `whileFrozen` would if the selected pods cannot be frozen. */
  readonly checkFreezer?: ((selects: Parameters<NodeAgent["whileFrozen"]>[0]) => Promise<void>) | undefined;
  /** A read-only directory with the present files of the standby volume with this id. */
  readonly snapshot?: ((id: string) => Promise<AsyncDisposable & { readonly path: string }>) | undefined;
  /** Loads the code of standby volumes. Absent on a node that runs without them. */
  readonly pools?: (() => Promise<RestoredPools>) | undefined;
  /** A directory as a tar archive, which goes to the descriptor `into` if there is one. Throws if a file changes meanwhile, unless `mayChange`. */
  pack(
    directory: string,
    signal: AbortSignal,
    options: {
      readonly mayChange: boolean;
      readonly into: number | undefined;
      /** Relative paths to leave out. A directory among them is kept, empty. */
      readonly without?: readonly string[] | undefined;
      /** The relative path of the only entry to take. */
      readonly only?: string;
      /** The name of the only entry to take, beside the directory itself. */
      readonly file?: string | undefined;
    },
  ): AsyncIterable<Uint8Array>;
  /** Fills an empty directory, and sets its own owner and mode. `reserveBytes` is for another disk than that of the volumes. */
  unpack(chunks: ByteSource, directory: string, signal: AbortSignal, reserveBytes?: number): Promise<void>;
  /** Holds a claim while `copy` has {@link BackupVolumes.fill} run on `node`. Then stops its pods and gives it the new directory. The former one stays. Its writes go through `objects`. */
  replace(
    claim: ClaimName,
    node: string,
    copy: (hold: string) => Promise<string>,
    signal: AbortSignal,
    objects?: ObjectCatalog,
  ): Promise<void>;
  /** Keeps new pods off claims until the disposal, or until this node dies. Rejects with `VOLUME_BUSY` if one is held already. */
  readonly hold?: ((claims: readonly ClaimName[], signal: AbortSignal) => Promise<AsyncDisposable>) | undefined;
  /** Makes a directory for a held claim, lets `write` fill it, and returns it. It is deleted unless the claim gets it. */
  fill(claim: ClaimName, hold: string, write: (directory: string) => Promise<void>): Promise<string>;
}

/** Answers an order from the archive of a volume, which it may open more than once. */
export type ArchiveFiles = (open: () => AsyncIterable<Uint8Array>, order: FileOrder) => AsyncIterable<Uint8Array>;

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

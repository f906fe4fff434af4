import type { Clock, ContentHash, ContentRouter, ContentStore, Logger, Metrics, NodeId, Random } from "@revoada/fabric";
import type { ByteSource } from "@revoada/utils";
import type { ContentTransport } from "./exchange/wire.ts";
import type { BlobInfo } from "./store/blob-store.ts";
import type { BlobRef, BlobWriter } from "./store/blob-writer.ts";

/** The options of {@link openContent}. */
export interface ContentOptions {
  /** Where blobs are stored. It is created if necessary, and locked. */
  readonly directory: string;
  /** Every peer that the transport admits may read every blob whose hash it knows. */
  readonly transport: ContentTransport;
  /** The nodes to ask for a blob, the likeliest first. The first 64 are used. */
  readonly peers?: (hash: ContentHash) => readonly NodeId[];
  /** Directories in which blobs are advertised and looked up. */
  readonly routers?: readonly ContentRouter[];
  /** True for peers in this node's zone, which are preferred. */
  readonly isNear?: (peer: NodeId) => boolean;
  /** The most bytes of blobs to store. Unlimited by default. */
  readonly quotaBytes?: number;
  /** Disk space to leave free. 0 by default. */
  readonly minFreeBytes?: number;
  /** The rate of all uploads together. Unlimited by default. */
  readonly uploadBytesPerSecond?: number;
  /** How often each stored blob is verified again. Weekly by default. */
  readonly verifyIntervalMs?: number;
  /** Asked before an unused blob is removed; true keeps it. Pin a blob until this function reports a new reference to it. */
  readonly isRetained?: (hash: ContentHash) => Promise<boolean>;
  readonly clock?: Clock;
  readonly random?: Random;
  readonly logger?: Logger;
  readonly metrics?: Metrics;
}

/** The options of {@link PeerContent.put}. */
export interface PutOptions {
  readonly signal?: AbortSignal;
  /** Rejects with `CONTENT_HASH_MISMATCH`, and stores nothing, if the blob has another hash. */
  readonly expected?: ContentHash;
  /** A tag to set before the blob can be collected. */
  readonly tag?: string;
}

/** The options of {@link PeerContent.fetch}. */
export interface FetchOptions {
  readonly signal?: AbortSignal;
  /** Nodes that are known to have the blob. */
  readonly from?: readonly NodeId[];
  readonly onProgress?: (storedBytes: number, size: number) => void;
}

/** The options of {@link PeerContent.read}. */
export interface RangeOptions extends FetchOptions {
  /** The offset of the first byte. 0 by default. */
  readonly start?: number;
  /** The offset after the last byte. The range is cut off at the end of the blob. */
  readonly end?: number;
}

/** A node that has confirmed that it stores a blob. */
export interface Provider {
  readonly node: NodeId;
  readonly complete: boolean;
}

/** A blob store that fetches missing blobs from its peers and serves its own to them. */
export interface PeerContent extends ContentStore {
  /** Stores a blob and returns its hash once it is durable. Rejects with `CONTENT_NO_SPACE`. */
  put(source: ByteSource, options?: PutOptions): Promise<ContentHash>;
  /** Starts a blob that is written in steps. */
  writer(): Promise<BlobWriter>;
  /** Streams a blob or a range of it, while missing parts are fetched. Every byte is verified first, also from the local disk. */
  read(hash: ContentHash, options?: RangeOptions): AsyncIterable<Uint8Array>;
  /** Makes a blob complete and durable on this node. Concurrent calls share one download, and an interrupted one is resumed. */
  fetch(hash: ContentHash, options?: FetchOptions): Promise<BlobRef>;
  /** Describes a local blob. */
  stat(hash: ContentHash): BlobInfo | undefined;
  /** Describes all local blobs. */
  list(): readonly BlobInfo[];
  /** The nodes that have a blob, this one included. Each candidate is asked. */
  providers(hash: ContentHash, options?: { readonly signal?: AbortSignal }): Promise<readonly Provider[]>;
  /** Names a blob. A tag survives restarts and protects its blob, which need not be stored yet, from collection. */
  tag(name: string, hash: ContentHash): Promise<void>;
  untag(name: string): Promise<void>;
  tags(): ReadonlyMap<string, ContentHash>;
  /** Removes a local blob unless it is pinned, tagged, retained or in use. Returns true if it was removed. */
  remove(hash: ContentHash): Promise<boolean>;
  /** Removes every blob that `remove` would, or only those not used for `unusedForMs`. Returns their number. */
  collect(options?: { readonly unusedForMs?: number }): Promise<number>;
  /** Checks a local blob now. Returns true if it is complete and intact; damaged groups are fetched again by the next read. */
  verify(hash: ContentHash): Promise<boolean>;
}

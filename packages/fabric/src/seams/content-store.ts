import type { ContentHash, NodeId } from "../ids.ts";
import type { Protocol } from "./transport.ts";

/** The protocol over which nodes exchange blobs. */
export const contentProtocol: Protocol = { name: "/revoada/content/1", channel: "bulk" };

/** A directory of the nodes that provide each blob, such as a DHT. Its answers are hints: a provider may be dead or have dropped the blob. */
export interface ContentRouter {
  /** Advertises this node as a provider, in the background, until the blob is withdrawn. */
  provide(hash: ContentHash): void;
  /** Stops advertising a blob. Records on other nodes may remain until they expire. */
  withdraw(hash: ContentHash): void;
  /** Yields providers as they are found. A failed or aborted lookup ends without an error. */
  findProviders(hash: ContentHash, options: { readonly signal: AbortSignal }): AsyncIterable<NodeId>;
}

/** Blobs by their hash. */
export interface ContentStore extends AsyncDisposable {
  /** Stores a blob and returns its hash once it is durable here. */
  put(chunks: AsyncIterable<Uint8Array>, options: { readonly signal: AbortSignal }): Promise<ContentHash>;
  /** True if the whole blob is stored on this node. */
  has(hash: ContentHash): Promise<boolean>;
  /**
   * Streams the blob named by `hash`, from peers if it is not stored on this node.
   *
   * Bytes are checked against `hash` before they are yielded, in chunks of at most 1 MiB. Rejects with `CONTENT_NOT_FOUND` when no reachable peer has
   * it, and with `CONTENT_CORRUPT` only when every holder served wrong bytes.
   */
  read(hash: ContentHash, options: { readonly signal: AbortSignal }): AsyncIterable<Uint8Array>;
  /** Keeps a blob from being collected until the returned function is called. */
  pin(hash: ContentHash): () => void;
  /** Drops blobs that are neither pinned nor in use; returns how many. */
  collect(): Promise<number>;
}

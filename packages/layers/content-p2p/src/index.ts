/**
 * Blobs that nodes fetch from each other and verify by their BLAKE3 hash.
 *
 * {@link openContent} needs only a directory and a transport. `@revoada/content-p2p/cluster` adds replication, named files and a container registry.
 *
 * @packageDocumentation
 */
export type { ContentOptions, FetchOptions, PeerContent, Provider, PutOptions, RangeOptions } from "./api.ts";
export type { ByteSource } from "@revoada/fabric/util";
export { openContent } from "./content-node.ts";
export { ContentError, type ContentErrorCode } from "./errors.ts";
export type { ContentTransport } from "./exchange/wire.ts";
export { contentHash } from "./hash/hasher.ts";
export type { BlobInfo } from "./store/blob-store.ts";
export type { BlobRef, BlobWriter } from "./store/blob-writer.ts";

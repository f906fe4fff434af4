/**
 * Blobs that nodes fetch from each other and verify by their BLAKE3 hash.
 *
 * {@link openContent} needs only a directory and a transport. `@revoada/content-p2p/cluster` adds replication, named files and a container registry.
 *
 * @packageDocumentation
 */
export type { ContentOptions, PeerContent } from "./api.ts";
export { openContent } from "./content-node.ts";
export { contentHash } from "./hash/hasher.ts";

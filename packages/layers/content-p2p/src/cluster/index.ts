/**
 * Content across a cluster: replicated files, container images and their registry.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export * from "../index.ts";
export type { ValueBlobs } from "../large-values/reference.ts";
export type { RegistryAccess, RegistryAuth } from "../registry/auth.ts";
export type { ImageInfo, Images } from "../registry/images.ts";
export type { ImportedImage } from "../registry/import.ts";
export type { LostImage } from "../registry/lost-images.ts";
export { openClusterContent, type ClusterContent, type ClusterContentOptions } from "./cluster-content.ts";
export type { NamedFile, NamedFiles } from "./files.ts";
export { gossipRouter, type GossipRouterOptions } from "./gossip-router.ts";
export type { ContentMember } from "./placement.ts";
export type { HeldBlobs } from "./held-blobs.ts";
export type { ContentItem } from "./inventory.ts";

/**
 * Content across a cluster: replicated files, container images and their registry.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { contentHash } from "../hash/hasher.ts";
export { type ClusterContent, type ClusterContentOptions, openClusterContent } from "./cluster-content.ts";
export { gossipRouter, type GossipRouterOptions } from "./gossip-router.ts";

/**
 * The reference node as a library: a client for the daemon of a data directory, and the daemon itself.
 *
 * @packageDocumentation
 */
export { applyManifests, type ApplyManifestsOptions } from "./apply-manifests.ts";
export { connectNode, type NodeClient } from "./client.ts";
export { type RunningNode, startNode, type StartOptions } from "./daemon/daemon.ts";

/**
 * The discovery sources that a node can be given, and the type of its services. Each loads its code when the node starts.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { type DiscoverySource, dns, libp2p, seeds } from "./peers/sources.ts";
export type { NodeService } from "./service.ts";

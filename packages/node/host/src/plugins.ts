/**
 * The services, runtimes and discovery sources that a node can be given. Each loads its code when the node starts.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { containers, csi, devicePlugins, nfs, processes } from "@revoada/pod-host";
export { type DiscoverySource, dns, libp2p, seeds } from "./peers/sources.ts";
export type { ContentOptions } from "./services/content/options.ts";
export { backups, content, workloads } from "./services/factories.ts";
export type { NodeService, WorkloadOptions } from "./services/released/types.ts";

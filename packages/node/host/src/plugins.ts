/**
 * The services, runtimes and discovery sources that a node can be given. Each loads its code when the node starts.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export type { ServiceProblem } from "@revoada/fabric";
export { containers, csi, devicePlugins, nfs, processes } from "@revoada/pod-host";
export type {
  AddressOptions,
  NodePrograms,
  OpenedRuntime,
  PodHostPort,
  PodNetworkOptions,
  ProcessOptions,
  RuntimeNetwork,
} from "@revoada/pod-host";
export type { AuditOptions } from "./audit/options.ts";
export { dns, libp2p, seeds, type DiscoveryContext, type DiscoverySource } from "./peers/sources.ts";
export type { ContentOptions } from "./services/content/options.ts";
export { backups, content, workloads } from "./services/factories.ts";
export { formerAddressKey } from "./services/overview/address-change.ts";
export type {
  NodeService,
  Provided,
  RuntimeContext,
  RuntimePlugin,
  ServiceContext,
  ServiceInstance,
  WorkloadOptions,
} from "./services/released/types.ts";

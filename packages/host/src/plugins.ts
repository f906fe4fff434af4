/**
 * The services, runtimes and discovery sources that a node can be given. Each loads its code when the node starts.
 *
 * @packageDocumentation
 */
export type { AddressOptions } from "../../pod-host/src/addresses/options.ts";
export type { AuditOptions } from "./audit/options.ts";
export type { ContentOptions } from "./services/content/options.ts";
export { backups, containers, content, csi, devicePlugins, nfs, processes, workloads } from "../../pod-host/src/factories.ts";
export { dns, libp2p, seeds, type DiscoveryContext, type DiscoverySource } from "./peers/sources.ts";
export type {
  NodePrograms,
  NodeService,
  Provided,
  ServiceContext,
  ServiceInstance,
  ServiceProblem,
} from "./service.ts";
export type { PodNetworkOptions, ProcessOptions } from "../../pod-host/src/pods/options.ts";
export type { WorkloadOptions } from "../../pod-host/src/pods/pod-runner.ts";
export type {
  OpenedRuntime,
  PodHostPort,
  RuntimeContext,
  RuntimeNetwork,
  RuntimePlugin,
} from "../../pod-host/src/pods/runtime-plugin.ts";

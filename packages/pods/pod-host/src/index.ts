/**
 * A node's side of pods, as a service: runtimes, volumes, the pod network, floating addresses and the kubelet port. Each value loads its code when
 * the node starts.
 *
 * @packageDocumentation
 */
export type { AddressOptions } from "./addresses/options.ts";
export { containers, csi, devicePlugins, nfs, processes, workloads } from "./factories.ts";
export { addressFitProtocol, foundedKey, type NodeRegistry, programsKey, registryKey } from "./keys.ts";
export type { PodHostNeeds } from "./needs.ts";
export type { PodNetworkOptions, ProcessOptions } from "./pods/options.ts";
export type { WorkloadOptions } from "./pods/workload-options.ts";
export type {
  OpenedRuntime,
  PodHostPort,
  RuntimeContext,
  RuntimeNetwork,
  RuntimePlugin,
} from "./pods/runtime-plugin.ts";
export { programMembers } from "./program-members.ts";
export type { AddressFit, NetworkPolicyReport, NodePrograms, RuntimeReport } from "./programs.ts";
export type { RestoredPools } from "@revoada/backup";
export { type StandbyAccess, standbyKey, type StandbyMoveOptions } from "./volumes/standby-access.ts";

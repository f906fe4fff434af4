/**
 * A node's side of pods, as a service: runtimes, volumes, the pod network, floating addresses and the kubelet port. Each value loads its code when
 * the node starts.
 *
 * @packageDocumentation
 */
export { containers, csi, devicePlugins, nfs, processes, workloads } from "./factories.ts";
export type { PodHostNeeds } from "./needs.ts";
export type { ProcessOptions } from "./pods/options.ts";
export type { RuntimePlugin } from "./pods/runtime-plugin.ts";
export type { WorkloadOptions } from "./pods/workload-options.ts";

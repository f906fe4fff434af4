import type { DeviceSource, VolumePlugin } from "@revoada/fabric";
import type { AddressOptions } from "../addresses/options.ts";
import type { PodNetworkOptions } from "./options.ts";
import type { RuntimePlugin } from "./runtime-plugin.ts";

/** Options of `workloads()`. */
export interface WorkloadOptions {
  /** Such as `processes()` and `containers()`. A node without any runs no pods. */
  readonly runtimes?: readonly RuntimePlugin[] | undefined;
  /** Such as `csi()` and `nfs()`. Local volumes need none. */
  readonly volumes?: readonly VolumePlugin[] | undefined;
  /** Such as `devicePlugins()`. */
  readonly devices?: DeviceSource | undefined;
  /** Needs `@revoada/pod-network`. On by default with `containers()`. */
  readonly network?: PodNetworkOptions | undefined;
  /** Turns `network` on. Any node with a network holds floating addresses once the cluster has a pool. */
  readonly addresses?: AddressOptions | undefined;
  /** Pods are evicted when less than this is free. */
  readonly diskReserveBytes?: number | undefined;
  readonly memoryReserveBytes?: number | undefined;
  /**
   * Where Prometheus finds what a kubelet serves: an address, or `off`. The default, `auto`, listens beside the peer port once any node serves
   * the Kubernetes API: on 10250, or on a free port if that is taken or the host is loopback.
   */
  readonly metricsListen?: string | undefined;
}

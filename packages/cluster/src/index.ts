/**
 * Where users start: `Cluster.builder()` runs a whole cluster in this process, and `createNode()` runs one durable member.
 *
 * The host and the default layers are loaded when a node starts.
 *
 * @packageDocumentation
 */
export { prescribedHomelab, prescribedSolo } from "@revoada/fabric";
export {
  type ChainLimits,
  ClusterDeclaration,
  type ClusterLayers,
  ClusterMember,
  ClusterOperations,
  controllersDuty,
  type HistoryLimits,
  joinCluster,
  type Joined,
  type JoinOptions,
  type OfflineOptions,
  planLoneRotation,
  planRecovery,
  type RecoveryPlan,
  RunningCluster,
  type TopologyResolver,
} from "@revoada/formation";
export type { NodeOptions } from "@revoada/builtin-services";
export type { AuditOptions } from "@revoada/host/internal/client";
export { backups } from "@revoada/backup/service";
export {
  containers,
  csi,
  devicePlugins,
  nfs,
  processes,
  type ProcessOptions,
  type WorkloadOptions,
  workloads,
} from "@revoada/pod-host";
export { content, type ContentOptions } from "@revoada/builtin-services/content";
export { type DiscoverySource, dns, libp2p, type NodeService, seeds } from "@revoada/host/plugins";
export { quorum3m, solo } from "@revoada/topology";
export { Cluster, ClusterBuilder } from "./cluster.ts";
export { createNode, type CreateNodeOptions, type Node } from "./create-node.ts";
export type { LocalOptions, StartOptions } from "./local-nodes.ts";

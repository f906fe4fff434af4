/**
 * Where users start: `Cluster.builder()` runs a whole cluster in this process, and `createNode()` runs one durable member.
 *
 * The host and the default layers are loaded when a node starts.
 *
 * @packageDocumentation
 */
export { prescribedDatacenter, prescribedHomelab, prescribedSolo } from "@revoada/fabric";
export * from "@revoada/formation";
export type { NodeEnd, NodeLayers, NodeOptions } from "@revoada/host";
export type {
  AddressMove,
  AddressOrder,
  AddressReport,
  AuditReport,
  AuditSearch,
  NodeStatus,
} from "@revoada/host/client";
export * from "@revoada/host/plugins";
export { cluster3mnw, quorum3m, solo } from "@revoada/topology";
export { Cluster, ClusterBuilder } from "./cluster.ts";
export { createNode, type CreateNodeOptions, type Node } from "./create-node.ts";
export type { LocalNodeOptions, LocalOptions, StartOptions } from "./local-nodes.ts";

/**
 * Hosts one node over layers that it is given. `createNode` of `@revoada/cluster` supplies them, and is what most programs want.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { auditOffline } from "./audit/offline.ts";
export { startFormingControl } from "./control/forming-control.ts";
export { DataDirectory, readFormerIds, readNodeFile, refuseForeignDirectory } from "./data-directory/data-directory.ts";
export { loadPeers } from "./data-directory/peers-file.ts";
export { markRolledBack } from "./data-directory/stamp.ts";
export type {
  LogParts,
  NodeConsensusParts,
  NodeEnvironment,
  NodeLayers,
  NodeMembershipParts,
  StoreParts,
  TransportParts,
} from "./layers.ts";
export { checkExpectation, parseExpectedNodes, type ExpectedNode } from "./start/expect/expectation.ts";
export type { AskedExpectation } from "./start/expect/together.ts";
export { hostNode, type NodeOptions } from "./services/host-node.ts";
export type { HostedNode } from "./services/released/types.ts";
export { readLastBackups } from "./services/removal/service.ts";
export type { HostParts } from "./start/start-core.ts";
export { openIdentity, parseJoinToken } from "./start/prepare.ts";
export { groupIdOf } from "./start/prepared-node.ts";
export { runAgain } from "./start/run-again.ts";
export type { NodeEnd } from "./node-process.ts";
export type { FindTopology } from "./options.ts";
export {
  containerDirectory,
  keepVolumes,
  processDirectory,
  removeContainers,
  removePodNetwork,
  stopProcesses,
} from "@revoada/pod-host/cleanup";

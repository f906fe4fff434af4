/**
 * Hosts one node over layers that it is given. `createNode` of `@revoada/cluster` supplies them, and is what most programs want.
 *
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
export { hostNode, type HostParts } from "./start/start-core.ts";
export { openIdentity, parseJoinToken } from "./start/prepare.ts";
export { groupIdOf } from "./start/prepared-node.ts";
export { runAgain } from "./start/run-again.ts";
export type { HostedNode, NodeEnd } from "./node-process.ts";
export type { FindTopology, NodeOptions } from "./options.ts";
export { containerDirectory, removeContainers, removePodNetwork } from "../../pod-host/src/pods/container-runtime.ts";
export { keepVolumes } from "../../pod-host/src/pods/local-volumes.ts";
export { processDirectory, stopProcesses } from "../../pod-host/src/pods/process-runtime.ts";

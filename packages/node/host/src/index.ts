/**
 * Hosts one node over layers that it is given. `createNode` of `@revoada/cluster` supplies them, and is what most programs want.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { readNodeFile } from "./data-directory/data-directory.ts";
export type { NodeEnd } from "./node-process.ts";
export type { FindTopology } from "./options.ts";
export { hostNode, type NodeOptions } from "./services/host-node.ts";
export type { HostedNode } from "./services/released/types.ts";
export type { AskedExpectation } from "./start/expect/together.ts";
export { runAgain } from "./start/run-again.ts";
export type { HostParts } from "./start/start-core.ts";

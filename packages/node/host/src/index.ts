/**
 * Hosts one node over layers that it is given. `createNode` of `@revoada/cluster` supplies them, and is what most programs want.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { readNodeFile } from "./data-directory/data-directory.ts";
export type { HostParts } from "./host-parts.ts";
export type { NodeEnd } from "./node-process.ts";
export type { CoreOptions as NodeOptions, FindTopology } from "./options.ts";
export type { AskedExpectation } from "./start/expect/together.ts";
export { type HostedNode, hostNode } from "./start/host-node.ts";
export { runAgain } from "./start/run-again.ts";

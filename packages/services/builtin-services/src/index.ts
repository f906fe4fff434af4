/**
 * Plugs the services that every node has into the host. `createNode` of `@revoada/cluster` calls it, and is what most programs want.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export type { HostedNode } from "./handle.ts";
export type { NodeOptions } from "./options.ts";
export { nodePolicy, type PolicySources } from "./rights/node-policy.ts";
export { hostWholeNode } from "./whole-node.ts";

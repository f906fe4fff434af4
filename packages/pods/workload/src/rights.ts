/**
 * What every node needs to know about pods, also one that runs none: what a restricted node may read and write, and which nodes are alive. It loads
 * neither the agent nor the scheduler.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { WitnessedNodes, type WitnessedNodesOptions } from "./driver/witnessed-nodes.ts";
export { nodeAuthorizer } from "./node-rights/authorizer.ts";
export { boundPods } from "./node-rights/bound-pods.ts";
export { PodUses } from "./node-rights/pod-uses.ts";
export { kindsOpenToNodes } from "./node-rights/reads.ts";
export type { NodeAuthorizerOptions } from "./node-rights/scope.ts";

/**
 * The duty that runs controllers and the scheduler, and the rights of nodes.
 *
 * Object types are in `@revoada/workload/objects`, the tools for a face's controller in `/controller`, the node agent in `/agent`.
 *
 * @packageDocumentation
 */
export { workloadKeys } from "./contract/session.ts";
export { foundWorkloads } from "./driver/activation.ts";
export { WitnessedNodes, type WitnessedNodesOptions } from "./driver/witnessed-nodes.ts";
export { workloadDuty } from "./driver/workload-duty.ts";
export type { WorkloadDutyOptions } from "./driver/options.ts";
export { nodeAuthorizer } from "./node-rights/authorizer.ts";
export type { KeyRange, NodeAuthorizerOptions } from "./node-rights/scope.ts";

export * from "./deprecated.ts";

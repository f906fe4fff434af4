/**
 * The duty that runs controllers and the scheduler, and the rights of nodes.
 *
 * Object types are in `@revoada/workload/objects`, the tools for a face's controller in `/controller`, the node agent in `/agent`.
 *
 * @packageDocumentation
 */
export { foundWorkloads } from "./driver/activation.ts";
export type { WorkloadDutyOptions } from "./driver/options.ts";
export { WitnessedNodes, type WitnessedNodesOptions } from "./driver/witnessed-nodes.ts";
export { workloadDuty } from "./driver/workload-duty.ts";
export { nodeAuthorizer } from "./node-rights/authorizer.ts";
export type { NodeAuthorizerOptions } from "./node-rights/scope.ts";

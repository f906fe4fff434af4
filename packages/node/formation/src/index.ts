/**
 * One member of a cluster, over layers that it is given: the replicated state machine, the formation loop, the chain, joining, orders and duties.
 *
 * `@revoada/cluster` supplies the layers for a real node.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { ClusterDeclaration, type TopologyResolver } from "./declaration.ts";
export { type ChainLimits, controllersDuty, type HistoryLimits } from "./duties/controllers.ts";
export { joinCluster, type Joined, type JoinOptions } from "./join/join.ts";
export { ClusterMember } from "./member.ts";
export type { OfflineOptions } from "./offline/offline-log.ts";
export { planRecovery, type RecoveryPlan } from "./offline/recover.ts";
export { planLoneRotation } from "./offline/rotate.ts";
export { ClusterOperations } from "./operations.ts";
export type { ClusterLayers } from "./parts.ts";
export { RunningCluster } from "./running.ts";

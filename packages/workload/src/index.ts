/**
 * Object types, controllers and the scheduler that run programs on a cluster, and helpers for faces.
 *
 * Objects have the shape of Kubernetes objects and live in the shared catalog. The node agent is in
 * `@revoada/workload/agent`.
 *
 * @packageDocumentation
 */
export type * from "./types/meta.ts";
export type * from "./types/container.ts";
export type * from "./types/volume.ts";
export type * from "./types/pod.ts";
export type * from "./types/apps.ts";
export type * from "./types/batch.ts";
export type * from "./types/core.ts";
export type * from "./types/autoscaling.ts";
export type * from "./types/policy.ts";
export type * from "./types/service.ts";
export {
  autoscale,
  type AutoscalerDecision,
  type AutoscalerMemory,
  type AutoscalerView,
  type ScalingNote,
} from "./core/autoscaling/autoscale.ts";
export type { MetricReading } from "./core/autoscaling/custom-metrics.ts";
export type { PodLoad } from "./core/autoscaling/metric-replicas.ts";
export { judgeEviction, type EvictionVerdict } from "./core/controllers/disruption-budget.ts";
export { withDefaults } from "./defaults/with-defaults.ts";
export * from "./helpers/conditions.ts";
export * from "./helpers/int-or-string.ts";
export * from "./helpers/objects.ts";
export * from "./helpers/pods.ts";
export * from "./helpers/quantity.ts";
export * from "./helpers/selectors.ts";
export { timeOf, timestamp } from "./helpers/time.ts";
export * from "./events/event-record.ts";
export * from "./contract/node-ports.ts";
export * from "./contract/node-problems.ts";
export * from "./contract/pod-marks.ts";
export type * from "./contract/pod-usage.ts";
export * from "./contract/registered-node.ts";
export * from "./contract/session.ts";
export * from "./contract/dormant.ts";
export { foundWorkloads } from "./driver/activation.ts";
export { WitnessedNodes, type WitnessedNodesOptions } from "./driver/witnessed-nodes.ts";
export { workloadDuty, type WorkloadDutyOptions } from "./driver/workload-duty.ts";
export { afterDeletion } from "./core/controllers/lifecycle.ts";
export { pendingPod } from "./core/controllers/new-pod.ts";
export { keepWatching, retry, sleep, type TaskContext } from "./helpers/retry.ts";
export { uuidOf } from "./helpers/uuid.ts";
export type * from "./faces/controller.ts";
export * from "./faces/informer.ts";
export { InvalidObjects, isDecodable, storedFault, usableObject } from "./faces/invalid-objects.ts";
export { type Findings, type Shape, shapeFault, shapes, withoutNulls } from "./core/engine/shape.ts";
export * from "./faces/work-queue.ts";
export * from "./faces/worker.ts";
export { keepInMemory } from "./faces/memory-directory.ts";
export * from "./core/agent/capabilities.ts";
export { isolationAnnotation, type UnenforcedField, unenforcedFields } from "./core/agent/isolation.ts";
export * from "./core/agent/user-directories.ts";
export { referencedSources } from "./core/agent/volume-files.ts";
export { faultOf, unknownFields } from "./core/engine/check-object.ts";
export { demandOf } from "./core/scheduler/demand.ts";
export * from "./contract/local-volume.ts";
export * from "./core/admission/index.ts";
export { withJobSelector } from "./core/controllers/job/job-pod.ts";
export { derivedUid } from "./driver/derived-uid.ts";
export { tokenLifetime } from "./helpers/token-lifetime.ts";
export * from "./node-rights/index.ts";

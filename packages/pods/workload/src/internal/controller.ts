/** For Revoada's own packages: tools for controllers and faces. Any release may change it. */
export { EventWriter } from "../agent/event-writer.ts";
export type { ControllerWrite, WriteOutcome, WriteStep } from "../contract/controller-writes.ts";
export { confinementHandler, confinementOptions, nodeTarAnnotation, nodeTarPath } from "../contract/docker-options.ts";
export { kubeletPort, metricsFact, metricsType, nodePages } from "../contract/node-pages.ts";
export { admissionGroup, AdmissionRules } from "../core/admission/admission-rules.ts";
export {
  admitPod,
  completePod,
  defaultAccount,
  type ObjectLister,
  serviceAccountNameOf,
} from "../core/admission/admit-pod.ts";
export { faceMarksOf, faceOfName, faceOfPod, userPodRefusals } from "../core/admission/face-objects.ts";
export { cachedLister, isRefusedPod, refusedPod } from "../core/admission/face-pods.ts";
export { admissionGate, admissionRefusalOf, hasAdmissionGate, refusalAnnotation } from "../core/admission/gate.ts";
export { limitRangeRefusal } from "../core/admission/limit-range.ts";
export { unknownFieldsError } from "../core/admission/manifest-fields.ts";
export { podSecurityViolation } from "../core/admission/pod-security.ts";
export {
  chargeQuotas,
  isCountedOnly,
  quotaResource,
  quotaStatus,
  type ResourceQuota,
  withLaterCharges,
} from "../core/admission/quota.ts";
export type { RuntimeChoice } from "../core/admission/runtime-class.ts";
export { capabilityName, capabilityNames, harmlessCapability } from "../core/agent/capabilities.ts";
export { deviceRulePattern, deviceRuleRefusal } from "../core/agent/docker-confinement.ts";
export { seccompProfileProblem, startDependenciesOf } from "../core/agent/docker-options.ts";
export { isolationAnnotation, unenforcedFields } from "../core/agent/isolation.ts";
export { scratchDirectoryOf, userDirectories } from "../core/agent/user-directories.ts";
export { autoscale, type AutoscalerMemory } from "../core/autoscaling/autoscale.ts";
export type { MetricReading } from "../core/autoscaling/custom-metrics.ts";
export type { PodLoad } from "../core/autoscaling/metric-replicas.ts";
export { withServerFields } from "../core/controllers/adoption.ts";
export { judgeEviction } from "../core/controllers/disruption-budget.ts";
export { withJobSelector } from "../core/controllers/job/job-pod.ts";
export { faultOf } from "../core/engine/check-object.ts";
export { claimRefsOf } from "../core/engine/pod-claims.ts";
export { type Shape, shapeFault, shapes, withoutNulls } from "../core/engine/shape.ts";
export { MetricsText } from "../core/metrics/metrics-text.ts";
export { demandOf } from "../core/scheduler/demand.ts";
export { volumeFilter } from "../core/scheduler/face-volumes.ts";
export { isSingleWriter } from "../core/storage/external-uses.ts";
export { withDataSources } from "../defaults/volume.ts";
export { derivedUid } from "../driver/derived-uid.ts";
export { AgentSampler, askAgent, type SamplePair } from "../faces/agent-sampler.ts";
export { type Burst, BurstLimit } from "../faces/burst-limit.ts";
export { InvalidObjects, isDecodable, storedFault, usableObject } from "../faces/invalid-objects.ts";
export { MachineLoads } from "../faces/machine-loads.ts";
export { keepInMemory } from "../faces/memory-directory.ts";
export type { FaceWorkerContext, FaceWorkerModule, ProgramSpec } from "../faces/worker.ts";
export type { AdmissionModule, WriteReviewer } from "../faces/write-reviewer.ts";
export { tokenLifetime } from "../helpers/token-lifetime.ts";
export { uuidOf } from "../helpers/uuid.ts";
export { isMirrorPod } from "../node-rights/pod-uses.ts";
export type { KeyRange } from "../node-rights/scope.ts";
export { apiAudience, Authenticator, type OutsideIssuer, tokenIssuer, withoutToken } from "../rbac/authenticator.ts";
export {
  type Attributes,
  Authorizer,
  describeDenial,
  type Policy,
  type PolicyRule,
  type ResourceAttributes,
  rulesOf,
} from "../rbac/authorizer.ts";
export {
  anonymous,
  authenticatedGroup,
  mastersGroup,
  serviceAccountOf,
  serviceAccountUser,
  unauthenticatedGroup,
  type User,
} from "../rbac/user.ts";

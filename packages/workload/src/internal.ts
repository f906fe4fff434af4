/**
 * Rules that the built-in faces share with the controllers and the agent. Not meant for other packages.
 *
 * @packageDocumentation
 */
export { EventWriter } from "./agent/event-writer.ts";
export { type AddressPool, addressPoolRef, apiPortsOf, readAddressPool } from "./contract/address-pool.ts";
export { awakened, dormant, dormantAnnotation, isDormant } from "./contract/dormant.ts";
export {
  fencingAnnotation, fencingModes, grantedAnnotation, isVolumeGranted, isVolumeInUse, uniqueVolumeName,
} from "./contract/external-volume.ts";
export { gitVersionOf, kubernetesVersion } from "./contract/kubernetes-version.ts";
export {
  choosesVolume, isDefaultClass, isLocalClass, isPlaceholder, isReclaimable, localClass, localProvisioner, localStorageClass, localVolume,
  localVolumeName, nodeOfClaim, nodeOfVolume, pathOfVolume, type PersistentVolume, selectedNodeAnnotation,
  statedClassOf, type StorageClass, storageClassRef, whyNoDirectory,
} from "./contract/local-volume.ts";
export { identityOfPod, type PodIdentity, policyModeKey } from "./contract/network-policies.ts";
export { nodePortBlock, nodePortRange } from "./contract/node-ports.ts";
export { patienceKey, patienceRange } from "./contract/patience.ts";
export { isStaticUid } from "./contract/pod-marks.ts";
export {
  firstIdOf, isMemberNode, machineIdsOf, type NodeRegistration, providerPrefix, registeredNode, runtimeProblemOf,
  withExtendedResources, withRuntimeProblem,
} from "./contract/registered-node.ts";
export {
  claimKey, claimRange, encodeClaim, encodeSession, epochKey, epochNumber, fencingToken, type NodeSession, parseClaim,
  parseSession, type PodClaim, sessionKey, sessionKillMs, sessionRange, sessionRenewMs, sessionRestartTtlMs,
  sessionStopMs, sessionTtlMs, sessionVersion, subjectOfKey,
} from "./contract/session.ts";
export { holdAnnotation, holdRef, type VolumeHold, volumeHoldKind, whyHeld } from "./contract/volume-hold.ts";
export { admissionGroup, AdmissionRules } from "./core/admission/admission-rules.ts";
export {
  admitPod, completePod, defaultAccount, type ObjectLister, type PodDefaults, serviceAccountNameOf,
} from "./core/admission/admit-pod.ts";
export { faceMarksOf, faceOfName, faceOfPod, userPodRefusals } from "./core/admission/face-objects.ts";
export {
  type LimitRange, type LimitRangeItem, limitRangeRefusal, mapContainers, withDefaultResources,
} from "./core/admission/limit-range.ts";
export { podSecurityViolation } from "./core/admission/pod-security.ts";
export {
  chargeQuotas, isCountedOnly, quotaResource, type QuotaScope, quotaStatus, type Refusal, type ResourceQuota,
  withLaterCharges,
} from "./core/admission/quota.ts";
export type { RuntimeChoice } from "./core/admission/runtime-class.ts";
export { capabilityName, capabilityNames, harmlessCapability } from "./core/agent/capabilities.ts";
export { isolationAnnotation, type UnenforcedField, unenforcedFields } from "./core/agent/isolation.ts";
export { scratchDirectoryOf, userDirectories, type UserPlaces } from "./core/agent/user-directories.ts";
export { referencedSources } from "./core/agent/volume-files.ts";
export {
  autoscale, type AutoscalerDecision, type AutoscalerMemory, type AutoscalerView, type ScalingNote,
} from "./core/autoscaling/autoscale.ts";
export type { MetricReading } from "./core/autoscaling/custom-metrics.ts";
export type { PodLoad } from "./core/autoscaling/metric-replicas.ts";
export { type EvictionVerdict, judgeEviction } from "./core/controllers/disruption-budget.ts";
export { withJobSelector } from "./core/controllers/job/job-pod.ts";
export { faultOf, unknownFields } from "./core/engine/check-object.ts";
export { claimRefsOf } from "./core/engine/pod-claims.ts";
export { volumeFilter } from "./core/scheduler/face-volumes.ts";
export { isSingleWriter } from "./core/storage/external-uses.ts";
export { demandOf } from "./core/scheduler/demand.ts";
export { withDataSources } from "./defaults/volume.ts";
export { tokenLifetime } from "./helpers/token-lifetime.ts";
export { isMirrorPod, PodUses, type PodUsesOptions } from "./node-rights/pod-uses.ts";
export { policyView, policyViewRanges, servedPolicyView } from "./node-rights/policy-view.ts";
export { kindsOpenToNodes } from "./node-rights/reads.ts";
export { kubeletPort, metricsFact, metricsType, nodePages } from "./contract/node-pages.ts";
export { MetricsText } from "./core/metrics/metrics-text.ts";
export { AgentSampler, askAgent, type SamplePair } from "./faces/agent-sampler.ts";

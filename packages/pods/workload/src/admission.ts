/**
 * What an API checks and adds before it stores an object: defaults, limits, quotas, Pod Security and disruption budgets.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { admissionGroup, AdmissionRules } from "./core/admission/admission-rules.ts";
export {
  admitPod,
  completePod,
  defaultAccount,
  type ObjectLister,
  type PodDefaults,
  serviceAccountNameOf,
} from "./core/admission/admit-pod.ts";
export { faceMarksOf, faceOfName, faceOfPod, userPodRefusals } from "./core/admission/face-objects.ts";
export {
  type LimitRange,
  type LimitRangeItem,
  limitRangeRefusal,
  mapContainers,
  withDefaultResources,
} from "./core/admission/limit-range.ts";
export { podSecurityViolation } from "./core/admission/pod-security.ts";
export {
  chargeQuotas,
  isCountedOnly,
  quotaResource,
  type QuotaScope,
  quotaStatus,
  type Refusal,
  type ResourceQuota,
  withLaterCharges,
} from "./core/admission/quota.ts";
export { unknownFieldsError } from "./core/admission/manifest-fields.ts";
export type { RuntimeChoice } from "./core/admission/runtime-class.ts";
export { withServerFields } from "./core/controllers/adoption.ts";
export { type EvictionVerdict, judgeEviction } from "./core/controllers/disruption-budget.ts";
export { withJobSelector } from "./core/controllers/job/job-pod.ts";
export { faultOf, unknownFields } from "./core/engine/check-object.ts";
export { withDataSources } from "./defaults/volume.ts";

export { type CronSchedule, parseCronSchedule } from "../../helpers/cron-schedule.ts";
export { qosClassOf } from "../controllers/new-pod.ts";
export {
  admitPod,
  completePod,
  defaultAccount,
  type ObjectLister,
  type PodDefaults,
  serviceAccountNameOf,
} from "./admit-pod.ts";
export * from "./exact-quantity.ts";
export { faceMarksOf, faceOfName, faceOfPod, userPodRefusals } from "./face-objects.ts";
export {
  admissionSelectors,
  admitFacePod,
  cachedLister,
  exemptFacesAnnotation,
  type FacePodVerdict,
  isRefusedPod,
  refusedPod,
} from "./face-pods.ts";
export * from "./gate.ts";
export * from "./limit-range.ts";
export * from "./pod-security.ts";
export * from "./quota.ts";
export type { RuntimeChoice } from "./runtime-class.ts";

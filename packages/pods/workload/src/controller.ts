/**
 * What a face needs to turn its objects into pods and to run them: informers, work queues, retries and admission.
 *
 * @packageDocumentation
 */
export type { FaceControllerContext } from "@revoada/fabric";
export { admissionSelectors, admitFacePod, type FacePodVerdict } from "./core/admission/face-pods.ts";
export {
  changedRef,
  Informer,
  type InformerContext,
  type InformerListener,
  type InformerSource,
} from "./faces/informer.ts";
export { type Reconcile, WorkQueue } from "./faces/work-queue.ts";
export type { FaceWorker, PodDirectory } from "./faces/worker.ts";

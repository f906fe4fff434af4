/**
 * What a face needs to turn its objects into pods and to run them: informers, work queues, retries and admission.
 *
 * @packageDocumentation
 */
export { EventWriter } from "./agent/event-writer.ts";
export { type Burst, type BurstContext, BurstLimit } from "./faces/burst-limit.ts";
export {
  admissionSelectors,
  admitFacePod,
  cachedLister,
  exemptFacesAnnotation,
  type FacePodVerdict,
  isRefusedPod,
  refusedPod,
} from "./core/admission/face-pods.ts";
export { admissionGate, admissionRefusalOf, hasAdmissionGate, refusalAnnotation } from "./core/admission/gate.ts";
export type { ControllerWrite, WriteOutcome, WriteStep } from "./contract/controller-writes.ts";
export { type Findings, type Shape, shapeFault, shapes, withoutNulls } from "./core/engine/shape.ts";
export { derivedUid } from "./driver/derived-uid.ts";
export type { FaceControllerContext, FaceControllerModule } from "@revoada/fabric";
export {
  changedRef,
  Informer,
  type InformerContext,
  type InformerListener,
  type InformerSource,
} from "./faces/informer.ts";
export { InvalidObjects, isDecodable, storedFault, usableObject } from "./faces/invalid-objects.ts";
export { type MachineLoad, MachineLoads } from "./faces/machine-loads.ts";
export { keepInMemory } from "./faces/memory-directory.ts";
export { type Reconcile, WorkQueue } from "./faces/work-queue.ts";
export type { FaceWorker, FaceWorkerContext, FaceWorkerModule, PodDirectory, ProgramSpec } from "./faces/worker.ts";
export type { AdmissionModule, WriteReviewer } from "./faces/write-reviewer.ts";
export { keepWatching, retry, sleep, type TaskContext } from "./helpers/retry.ts";
export { uuidOf } from "./helpers/uuid.ts";

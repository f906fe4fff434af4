import type { FaceControllerContext } from "@revoada/fabric";
import type { ControllerWrite, WriteOutcome } from "../contract/controller-writes.ts";

/** Runs policies and webhooks, and stores nothing. */
export interface WriteReviewer {
  /** Resolves with a refusal also for a webhook that fails. A rejection counts as a refusal too. */
  review(write: ControllerWrite): Promise<WriteOutcome>;
}

/** What `FacePlugin.admission` loads. */
export interface AdmissionModule {
  /** The reviewer works until the context's signal aborts. */
  writeReviewer(context: FaceControllerContext): WriteReviewer;
  /** The same without any call of a webhook. One admits every write unchanged, unless `whyDown` has a reason for its `clientConfig`. */
  dryRunReviewer?(
    context: FaceControllerContext,
    whyDown: (clientConfig: unknown) => string | undefined,
  ): WriteReviewer;
}

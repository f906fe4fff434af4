import type { DutyContext } from "@revoada/fabric";
import { messageOf, TaskFailures } from "@revoada/utils";
import type { ControllerWrite, WriteOutcome } from "../contract/controller-writes.ts";
import type { Engine } from "../core/engine/engine.ts";
import type { TaskReview } from "../core/engine/reviews.ts";
import type { WriteReviewer } from "../faces/write-reviewer.ts";
import { refOf, refText } from "../helpers/objects.ts";

type ReviewContext = Pick<DutyContext, "clock" | "logger" | "metrics" | "signal">;

/** A denial is the policy at work and the business of the object's owner, unless it stops a failover. A refused event is not tried again. */
function blocksRepair({ account, object }: ControllerWrite, isOutage: boolean): boolean {
  if (object.kind === "Event") return false;
  return isOutage || account === "node-controller" || account === "attachdetach-controller";
}

/** Has the engine's writes reviewed in the background. Refusals that keep blocking repairs become a problem of the node. */
export class ReviewRunner implements Disposable {
  readonly #reviewer: WriteReviewer;
  readonly #engine: Engine;
  readonly #context: ReviewContext;
  readonly #wake: () => void;
  /** Kept until the next pass, because the engine must not change while a transaction is under way. */
  readonly #finished: { readonly review: TaskReview; readonly outcome: WriteOutcome }[] = [];
  readonly #blocked = new Set<TaskReview>();
  readonly #failures: TaskFailures;

  constructor(reviewer: WriteReviewer, engine: Engine, context: ReviewContext, wake: () => void) {
    this.#reviewer = reviewer;
    this.#engine = engine;
    this.#context = context;
    this.#wake = wake;
    this.#failures = new TaskFailures("admission blocks the controllers", context);
  }

  /** Hands the verdicts that are in to the engine. No `await` may lie between this and the driver's wait. */
  advance(wallMs: number): void {
    for (const { review, outcome } of this.#finished.splice(0)) {
      this.#engine.finishReview(review, outcome, wallMs);
      this.#track(review, outcome);
    }
    this.start();
  }

  start(): void {
    for (const review of this.#engine.takeReviews()) void this.#run(review);
    for (const review of this.#blocked) if (review.isCancelled === true) this.#blocked.delete(review);
    if (this.#blocked.size === 0) this.#failures.clear();
  }

  [Symbol.dispose](): void {
    this.#failures.clear();
  }

  #track(review: TaskReview, outcome: WriteOutcome): void {
    if ("refusal" in outcome && blocksRepair(review.write, outcome.isOutage === true)) {
      this.#blocked.add(review);
      this.#failures.record(new Error(outcome.refusal));
    } else this.#blocked.delete(review);
  }

  async #run(review: TaskReview): Promise<void> {
    const { logger, metrics, signal } = this.#context;
    const { write, refusals } = review;
    const outcome = await this.#reviewer
      .review(write)
      .catch((error: unknown): WriteOutcome => ({ refusal: `the review failed: ${messageOf(error)}`, isOutage: true }));
    if (signal.aborted) return;
    const isRefused = "refusal" in outcome;
    metrics.count("revoada_workload_reviews_total", 1, { result: isRefused ? "refused" : "admitted" });
    // A webhook may refuse the event too.
    if (isRefused && refusals === 0) {
      const object = refText(refOf(write.object));
      logger.info("admission refused a controller's write", { account: write.account, object, ...outcome });
    }
    this.#finished.push({ review, outcome });
    this.#wake();
  }
}

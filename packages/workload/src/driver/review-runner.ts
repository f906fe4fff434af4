import type { DutyContext } from "@revoada/fabric";
import { messageOf } from "@revoada/fabric/util";
import type { WriteOutcome } from "../contract/controller-writes.ts";
import type { Engine } from "../core/engine/engine.ts";
import type { TaskReview } from "../core/engine/reviews.ts";
import type { WriteReviewer } from "../faces/write-reviewer.ts";
import { refOf, refText } from "../helpers/objects.ts";

type ReviewContext = Pick<DutyContext, "logger" | "metrics" | "signal">;

/** Has the engine's writes reviewed in the background. */
export class ReviewRunner {
  readonly #reviewer: WriteReviewer;
  readonly #engine: Engine;
  readonly #context: ReviewContext;
  readonly #wake: () => void;
  /** Kept until the next pass, because the engine must not change while a transaction is under way. */
  readonly #finished: { readonly review: TaskReview; readonly outcome: WriteOutcome }[] = [];

  constructor(reviewer: WriteReviewer, engine: Engine, context: ReviewContext, wake: () => void) {
    this.#reviewer = reviewer;
    this.#engine = engine;
    this.#context = context;
    this.#wake = wake;
  }

  /** Hands the verdicts that are in to the engine. No `await` may lie between this and the driver's wait. */
  advance(wallMs: number): void {
    for (const { review, outcome } of this.#finished.splice(0)) this.#engine.finishReview(review, outcome, wallMs);
    this.start();
  }

  start(): void {
    for (const review of this.#engine.takeReviews()) void this.#run(review);
  }

  async #run(review: TaskReview): Promise<void> {
    const { logger, metrics, signal } = this.#context;
    const { write, refusals } = review;
    const outcome = await this.#reviewer
      .review(write)
      .catch((error: unknown): WriteOutcome => ({ refusal: `the review failed: ${messageOf(error)}` }));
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

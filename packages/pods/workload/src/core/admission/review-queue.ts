import type { ControllerWrite, WriteOutcome } from "../../contract/controller-writes.ts";

/** How many writes of one kind in one namespace are under review at a time. A webhook that hangs then holds up only what it is asked about. */
const maxPerLane = 16;

/** A write that is, or has been, under review. */
export interface Review<Owner> {
  readonly owner: Owner;
  write: ControllerWrite;
  /** Equal for writes that differ only in what each run of a controller makes anew. */
  fingerprint: string;
  state: "queued" | "running" | "done";
  /** A refusal stays while the write is reviewed again. */
  outcome: WriteOutcome | undefined;
  /** When the outcome must be renewed. */
  untilMs: number;
  refusals: number;
  /** False until the controller has seen the outcome. */
  isSeen: boolean;
  /** True once its owner no longer plans the write. */
  isCancelled?: boolean;
}

interface Lane<Owner> {
  readonly queued: Set<Review<Owner>>;
  running: number;
}

function laneOf({ write: { object } }: Review<unknown>): string {
  return `${object.kind}/${object.metadata.namespace ?? ""}`;
}

/** Decides when reviews start. */
export class ReviewQueue<Owner> {
  readonly #lanes = new Map<string, Lane<Owner>>();

  add(review: Review<Owner>): void {
    const lane = this.#lanes.getOrInsertComputed(laneOf(review), () => ({ queued: new Set(), running: 0 }));
    review.state = "queued";
    lane.queued.add(review);
  }

  /** A review that has started still runs to its end. */
  cancel(review: Review<Owner>): void {
    review.isCancelled = true;
    this.#lanes.get(laneOf(review))?.queued.delete(review);
  }

  /** The reviews that may start now. Each must be passed to {@link finish}. */
  take(): readonly Review<Owner>[] {
    const started: Review<Owner>[] = [];
    for (const [key, lane] of this.#lanes) {
      for (const review of lane.queued) {
        if (lane.running >= maxPerLane) break;
        lane.queued.delete(review);
        lane.running += 1;
        review.state = "running";
        started.push(review);
      }
      if (lane.running === 0) this.#lanes.delete(key);
    }
    return started;
  }

  finish(review: Review<Owner>): void {
    const lane = this.#lanes.get(laneOf(review));
    if (lane !== undefined) lane.running -= 1;
    review.state = "done";
  }
}

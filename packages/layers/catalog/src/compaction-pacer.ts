import type { Clock } from "@revoada/fabric";
import { sleep } from "@revoada/utils";
import type { RevisionEvents } from "./recent-revisions.ts";

/** Records per compaction command. Every replica applies one without yielding to the event loop. */
export const sweepRecords = 1_024;
/** Fewer records are swept at once if they are large. */
export const sweepBytes = 16_777_216;
/** With this many changes per step, pauses could let history grow faster than it is compacted. */
const busyChanges = sweepRecords / 4;
const maxPauseMs = 100;

/** Pauses between the steps of a compaction, for twice as long as a step takes. Otherwise every request would wait for a step until the last one. */
export class CompactionPacer {
  readonly #clock: Clock;
  /** Keys that were changed since the last step ended. */
  #changes = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  committed(revisions: readonly RevisionEvents[]): void {
    for (const { events } of revisions) this.#changes += events.length;
  }

  /** Repeats `step` until it resolves with true. */
  async run(step: () => Promise<boolean>): Promise<void> {
    this.#changes = 0;
    for (;;) {
      const startMs = this.#clock.monotonicMs();
      if (await step()) return;
      const pauseMs = this.#changes < busyChanges ? Math.min(2 * (this.#clock.monotonicMs() - startMs), maxPauseMs) : 0;
      this.#changes = 0;
      if (pauseMs > 0) await sleep(pauseMs, { clock: this.#clock });
    }
  }
}

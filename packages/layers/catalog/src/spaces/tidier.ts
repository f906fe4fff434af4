import type { Clock, Leadership, Logger } from "@revoada/fabric";
import { sleep, TaskFailures } from "@revoada/utils";
import { canSweep } from "../core/space-trees/sweep.ts";
import type { ReplicaSpace } from "./replica-space.ts";

interface TidierOptions {
  readonly clock: Clock;
  readonly leadership: Leadership;
  readonly logger: Logger;
  readonly space: ReplicaSpace;
  readonly mayMove: () => boolean;
  /** Commits one step, and resolves once this replica has applied it. */
  readonly tidy: (released: number) => Promise<unknown>;
  readonly signal: AbortSignal;
}

/** How long the history that a large transaction's results and events need outlasts a compaction. */
const holdMs = 10_000;
/** After a failure, and while members have to be upgraded. */
const retryMs = 2_000;

/** On the leader, proposes the work that the writes to one space have left: moving it, writing out deletions, and sweeping. Other writes go between its steps. */
export class Tidier {
  readonly #options: TidierOptions;
  #isRunning = false;
  #isWaiting = false;
  #isHolding = false;
  #released = 0;
  readonly #failures: TaskFailures;

  constructor(options: TidierOptions) {
    this.#options = options;
    this.#failures = new TaskFailures("failed to tidy a key space; retrying", options);
  }

  /** Call when the space or the leader has changed. */
  wake(): void {
    if (this.#isRunning) return;
    if (!this.#leads()) return this.#failures.clear();
    this.#isRunning = true;
    void this.#run();
  }

  #leads(): boolean {
    return !this.#options.signal.aborted && this.#options.leadership.term() !== undefined;
  }

  async #run(): Promise<void> {
    const { clock, tidy } = this.#options;
    try {
      while (this.#leads() && this.#hasWork()) {
        await new Promise<void>((resolve) => clock.nextTurn(resolve));
        const released = this.#released;
        this.#released = 0;
        await tidy(released);
      }
      this.#failures.clear();
    } catch (error) {
      this.#failures.record(error);
      void this.#wakeLater();
    }
    this.#isRunning = false;
  }

  /** Also starts the timers of the work that is not yet due. */
  #hasWork(): boolean {
    const { space, mayMove } = this.#options;
    const trees = space.trees();
    if (trees === undefined) {
      const { bytes, changedAt } = space.stored().counters;
      if (bytes === 0 && changedAt === 0) return false;
      if (mayMove()) return true;
      void this.#wakeLater();
      return false;
    }
    const { status, deletions } = trees;
    if (this.#released !== 0 || deletions.length > 0) return true;
    if (status.heldTo !== 0) void this.#releaseLater(status.heldTo);
    return status.phase === "clearing" || canSweep(trees);
  }

  async #wakeLater(): Promise<void> {
    if (this.#isWaiting) return;
    this.#isWaiting = true;
    await sleep(retryMs, this.#options);
    this.#isWaiting = false;
    this.wake();
  }

  async #releaseLater(revision: number): Promise<void> {
    if (this.#isHolding) return;
    this.#isHolding = true;
    await sleep(holdMs, this.#options);
    this.#isHolding = false;
    this.#released = revision;
    this.wake();
  }
}

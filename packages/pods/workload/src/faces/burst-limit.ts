import type { Clock } from "@revoada/fabric";
import { sleep } from "@revoada/utils";

/** Commits of which each has waited for the previous one. */
export interface Burst {
  readonly startMs: number;
  readonly commits: number;
}

/** The clock of the pauses, and a signal that ends them early. */
export interface BurstContext {
  readonly clock: Clock;
  readonly signal?: AbortSignal;
}

const maxCommits = 32;
/** The pause after a burst, as a share of its duration. That is long enough for a read and a write through a follower, whatever the latency. */
const pauseShare = 0.25;
const maxPauseMs = 1_000;

/** Pauses between bursts. Without that, a busy server on the leader would win every race for an object against the other servers and the controllers. */
export class BurstLimit {
  readonly #context: BurstContext;

  constructor(context: BurstContext) {
    this.#context = context;
  }

  /** Adds a commit to a burst, or pauses and starts a new one. */
  async extend(burst: Burst | undefined): Promise<Burst> {
    const { clock } = this.#context;
    if (burst !== undefined) {
      if (burst.commits < maxCommits) return { ...burst, commits: burst.commits + 1 };
      await sleep(Math.min(pauseShare * (clock.monotonicMs() - burst.startMs), maxPauseMs), this.#context);
    }
    return { startMs: clock.monotonicMs(), commits: 1 };
  }
}

import { sleep, type TaskContext } from "@revoada/workload";

/** Commits of which each has waited for the previous one. */
export interface Burst {
  readonly startMs: number;
  readonly commits: number;
}

const maxCommits = 32;
/** The pause after a burst, as a share of its duration. */
const pauseShare = 0.25;
const maxPauseMs = 1_000;

/** Pauses between bursts. Without that, a busy server on the leader would win every race for a row against the other servers. */
export class BurstLimit {
  readonly #context: TaskContext;

  constructor(context: TaskContext) {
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

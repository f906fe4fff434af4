import type { Clock, Consensus, Logger } from "@revoada/fabric";
import { alignedDelayMs, ignore } from "@revoada/utils";

export interface StallDetectorOptions {
  readonly consensus: Pick<Consensus<Uint8Array, Uint8Array>, "status" | "readBarrier">;
  /** True if another node leads. Otherwise no replica is better than this one. */
  readonly hasOtherLeader: () => boolean;
  readonly onChange: () => void;
  readonly clock: Pick<Clock, "schedule" | "monotonicMs">;
  readonly logger: Logger;
}

const sampleMs = 1_000;
/** Counted in samples, so that a pause of the whole process is not a stall. */
const samplesUntilStall = 3;

/** Detects a replica that has entries to apply and makes no progress, as with a full or hung disk. Such a node still answers gossip and renews leases. */
export class StallDetector {
  isStalled = false;
  readonly #options: StallDetectorOptions;
  readonly #stopped = new AbortController();
  #appliedIndex = 0;
  #stuckSamples = 0;
  #cancel: () => void = () => undefined;

  constructor(options: StallDetectorOptions) {
    this.#options = options;
  }

  start(): void {
    if (this.#stopped.signal.aborted) return;
    const { clock } = this.#options;
    this.#cancel = clock.schedule(alignedDelayMs(sampleMs, clock), () => void this.#sample().then(() => this.start()));
  }

  stop(): void {
    this.#stopped.abort();
    this.#cancel();
  }

  async #sample(): Promise<void> {
    const { consensus, hasOtherLeader, logger, onChange } = this.#options;
    const { role, appliedIndex, commitIndex, durableIndex, lastIndex, storage } = consensus.status();
    const hasWork = appliedIndex < commitIndex || durableIndex < lastIndex || storage === "failed";
    const isStuck = hasWork && appliedIndex === this.#appliedIndex && role !== "outsider";
    this.#stuckSamples = isStuck ? this.#stuckSamples + 1 : 0;
    this.#appliedIndex = appliedIndex;
    if (this.isStalled) {
      if (storage === "failed" || (role !== "outsider" && !(await this.#hasCaughtUp()))) return;
      logger.info("the replica is no longer stalled");
    } else {
      if (this.#stuckSamples < samplesUntilStall || !hasOtherLeader()) return;
      // While the disks of a majority hang too, nothing commits, and no other replica is ahead.
      if (storage !== "failed" && (await this.#hasCaughtUp())) return;
      if (this.#stopped.signal.aborted) return;
      logger.error("the replica is stalled; giving up duties and reading from other replicas", { appliedIndex });
    }
    this.isStalled = !this.isStalled;
    onChange();
  }

  /** Asks the leader, because a follower's commit index ends with its own log. */
  async #hasCaughtUp(): Promise<boolean> {
    const { signal } = this.#stopped;
    const { consensus } = this.#options;
    return consensus
      .readBarrier({ timeoutMs: sampleMs, signal })
      .then(
        (index) => !signal.aborted && index <= consensus.status().appliedIndex,
        ignore("the replica stays stalled", false),
      );
  }
}

import type { Clock, Consensus, Formation, Logger, NodeId, WaitOptions } from "@revoada/fabric";
import { sleep, TaskFailures, waitAtMost } from "@revoada/utils";
import { refusedForNow } from "./errors.ts";
import { sealEnvelope } from "./machine/envelope.ts";
import { openResult } from "./machine/result.ts";
import { encodeTimedSkip } from "./machine/skip.ts";
import type { ClusterLayers } from "./parts.ts";

export interface RevisionSkipperOptions {
  readonly rollback: NonNullable<ClusterLayers["rollback"]>;
  readonly self: NodeId;
  readonly consensus: Pick<Consensus<Uint8Array, Uint8Array>, "propose" | "readBarrier" | "status">;
  readonly formation: () => Formation;
  readonly clock: Clock;
  /** Resolves once `clock` shows the cluster's time. */
  readonly timeKnown: () => Promise<void>;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

const retryMs = 200;
const holdBackMs = 3_000;

/** After a start from an older state, commits the command that skips revisions, and holds this node's clients back until then. */
export class RevisionSkipper {
  /** While true, reads and writes must pass {@link beforeRead} and {@link beforeWrite}. */
  holdsBack = true;
  readonly #options: RevisionSkipperOptions;
  readonly #opened = Promise.withResolvers<void>();
  #hasFailed = false;

  constructor(options: RevisionSkipperOptions) {
    this.#options = options;
  }

  /** Call once the log has started. Never rejects. */
  async run(): Promise<void> {
    const { rollback, signal } = this.#options;
    const failures = new TaskFailures("revisions are not skipped yet", this.#options);
    while (!signal.aborted) {
      try {
        if (this.#isConcerned()) await this.#skip();
        rollback.onSettled();
        failures.clear();
        return this.#open();
      } catch (error) {
        failures.record(error);
        await sleep(retryMs, this.#options);
      }
    }
  }

  /** A read uses no revision, so it goes on if the log takes no command, as on a full disk. */
  async beforeRead({ signal }: WaitOptions): Promise<void> {
    if (!this.#hasFailed) await this.#wait(signal);
  }

  /** Rejects with `RAFT_NO_QUORUM` unless the write may go on. */
  async beforeWrite({ signal }: WaitOptions): Promise<void> {
    await this.#wait(signal);
    if (this.holdsBack) throw refusedForNow("RAFT_NO_QUORUM", "no quorum has committed this node's rollback yet");
  }

  async #wait(signal: AbortSignal | undefined): Promise<void> {
    await waitAtMost(holdBackMs, this.#opened.promise, { clock: this.#options.clock, signal });
    signal?.throwIfAborted();
  }

  #open(): void {
    this.holdsBack = false;
    this.#opened.resolve();
  }

  #isConcerned(): boolean {
    const { rollback, self, consensus, formation } = this.#options;
    // The leader would refuse its command.
    if (formation().nodes.get(self)?.limitedTo !== undefined) return false;
    const { voters, outgoing = [] } = consensus.status().configuration;
    return rollback.isCertain || [...voters, ...outgoing].some(({ id }) => id === self);
  }

  async #skip(): Promise<void> {
    const { consensus, clock, logger, signal } = this.#options;
    await consensus.readBarrier({ signal });
    await this.#options.timeKnown();
    try {
      const command = sealEnvelope("timedSkip", encodeTimedSkip(clock.wallMs()));
      openResult((await consensus.propose(command, { signal })).result);
    } catch (error) {
      this.#hasFailed = true;
      throw error;
    }
    logger.warn("skipped revisions, because this node's data was repaired or copied; watchers start anew");
  }
}

import type { Clock, ContentHash, Logger } from "@revoada/fabric";
import { isFromFuture, sleepOrThrow } from "@revoada/utils";
import type { BlobStore } from "./blob-store.ts";

export interface ScrubberOptions {
  readonly store: BlobStore;
  readonly intervalMs: number;
  /** Fetches the damaged parts of a blob again. */
  readonly repair: (hash: ContentHash) => Promise<unknown>;
  readonly signal: AbortSignal;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The pause after each MiB, which limits the scrubber to 50 MiB/s. */
const pauseMs = 20;
const maxScanIntervalMs = 3_600_000;

/** Verifies stored blobs in the background, one at a time, and repairs damaged ones. */
export class Scrubber {
  readonly #options: ScrubberOptions;
  readonly #queue = new Set<ContentHash>();
  #draining: Promise<void> = Promise.resolve();
  #cancel: () => void = () => {};

  constructor(options: ScrubberOptions) {
    this.#options = options;
    this.#scheduleScan();
  }

  enqueue(hash: ContentHash): void {
    if (this.#options.store.stat(hash)?.complete !== true) return;
    const isIdle = this.#queue.size === 0;
    this.#queue.add(hash);
    if (isIdle) this.#draining = this.#drain();
  }

  /** Call after the signal has aborted. */
  stop(): Promise<void> {
    this.#cancel();
    return this.#draining;
  }

  #scheduleScan(): void {
    const { store, clock, intervalMs } = this.#options;
    this.#cancel = clock.schedule(Math.min(intervalMs, maxScanIntervalMs), () => {
      for (const { hash, verifiedMs } of store.list())
        if (clock.wallMs() - verifiedMs >= intervalMs || isFromFuture(verifiedMs, clock.wallMs())) this.enqueue(hash);
      this.#scheduleScan();
    });
  }

  async #drain(): Promise<void> {
    const { store, repair, clock, logger, signal } = this.#options;
    for (const hash of this.#queue) {
      try {
        const isStored = store.stat(hash) !== undefined;
        if (isStored && !(await store.verify(hash, () => sleepOrThrow(pauseMs, { clock, signal })))) await repair(hash);
      } catch (error) {
        if (!signal.aborted) logger.warn("failed to verify or repair a blob", { hash, error });
      }
      if (signal.aborted) return;
      this.#queue.delete(hash);
    }
  }
}

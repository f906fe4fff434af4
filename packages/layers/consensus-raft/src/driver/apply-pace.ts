import type { Clock, LogEntry } from "@revoada/fabric";

/** How long the machine may keep the event loop at a time. */
const longestMs = 10;
/** Small batches may take longer: on an overloaded host the time is mostly preemption, and smaller batches would only add overhead. */
const smallBytes = 192 * 1024;
const longestSmallMs = 40;
const leastBytes = 1024;
const firstBytes = 64 * 1024;

/**
 * Chooses how many entries the machine applies at once, by how long the last ones took: a replica must send and receive heartbeats in between, however
 * much has committed. An entry counts as its payload and 1 KiB.
 */
export class ApplyPace {
  readonly #clock: Clock;
  readonly #mostBytes: number;
  #bytes: number;
  #wasOverdue = false;

  constructor(clock: Clock, mostBytes: number) {
    this.#clock = clock;
    this.#mostBytes = Math.max(mostBytes, firstBytes);
    this.#bytes = firstBytes;
  }

  /** No batch of several entries has more payload or more entries than this. */
  get limits(): { readonly bytes: number; readonly entries: number } {
    return { bytes: Math.floor(this.#bytes), entries: Math.floor(this.#bytes / leastBytes) };
  }

  /** True if the machine was told that the last batch had used up its time. */
  get wasOverdue(): boolean {
    return this.#wasOverdue;
  }

  /** The first of these entries that may be applied together, one at least. */
  batchOf(entries: readonly LogEntry[]): readonly LogEntry[] {
    let count = 0;
    for (let bytes = 0; count < entries.length; count += 1) {
      bytes += weightOf(entries[count] as LogEntry);
      if (bytes > this.#bytes && count > 0) return entries.slice(0, count);
    }
    return entries;
  }

  /** Runs `apply` for such a batch, and measures it up to where it returns. */
  measure<T>(batch: readonly LogEntry[], apply: (isOverdue: () => boolean) => T): T {
    const startMs = this.#clock.monotonicMs();
    this.#wasOverdue = false;
    const result = apply(() => (this.#wasOverdue = this.#clock.monotonicMs() - startMs > longestSmallMs));
    const tookMs = this.#clock.monotonicMs() - startMs;
    const bytes = batch.reduce((sum, entry) => sum + weightOf(entry), 0);
    const bytesPerMs = bytes / tookMs;
    const fitting = Math.max(leastBytes, bytesPerMs * longestMs, Math.min(smallBytes, bytesPerMs * longestSmallMs));
    // A short batch that ended in time says nothing about the limit.
    if (fitting < bytes || bytes > this.#bytes / 2) this.#bytes = Math.min(fitting, 2 * this.#bytes, this.#mostBytes);
    return result;
  }
}

function weightOf({ payload }: LogEntry): number {
  return payload.length + leastBytes;
}

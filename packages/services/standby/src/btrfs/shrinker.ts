import type { Clock, Logger } from "@revoada/fabric";
import { dayMs } from "@revoada/utils";
import {
  bytesOf,
  chunkBytes,
  endOf,
  type Image,
  type Layout,
  nextShrink,
  nextTrim,
  type Shrink,
} from "../core/pool-size.ts";
import type { MountedImage } from "./mounted-image.ts";

/** A pool shrinks once it has not been busy for this long. */
const quietMs = 15_000;
const lookMs = 5_000;
const calmMs = 4 * 3_600_000;
/** A move may add a chunk before it frees one. */
const maxStepsWithoutGain = 6;

interface ShrinkerHost {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/** A pause that grows each time, and starts anew once it has been needless for long. */
class Pause {
  #lengthMs = quietMs;
  #endMs = Number.NEGATIVE_INFINITY;

  isOver(nowMs: number): boolean {
    return nowMs >= this.#endMs;
  }

  begin(nowMs: number): void {
    this.#lengthMs = nowMs > this.#endMs + calmMs ? quietMs : Math.min(3 * this.#lengthMs, 7 * dayMs);
    this.#endMs = nowMs + this.#lengthMs;
  }
}

/** Gives the room that a quiet pool no longer needs back to the disk. */
export class Shrinker {
  /** True while the file system is smaller than it should be. */
  isCutting = false;
  /** Data up to this size is no sign of a program's writes. Btrfs holds the blocks of a chunk twice while it moves them. */
  explainedBytes = 0;
  readonly #image: MountedImage;
  readonly #host: ShrinkerHost;
  readonly #afterTrim = new Pause();
  readonly #afterFailure = new Pause();
  #busyAtMs: number;
  #lookedAtMs = Number.NEGATIVE_INFINITY;
  #run = new AbortController();

  constructor(image: MountedImage, host: ShrinkerHost) {
    this.#image = image;
    this.#host = host;
    this.#busyAtMs = host.clock.monotonicMs();
  }

  /** The pool is being written to fast. */
  postpone(): void {
    this.#busyAtMs = this.#host.clock.monotonicMs();
    this.interrupt();
  }

  /** Ends the present step soon, which keeps Btrfs from being resized. */
  interrupt(): void {
    this.#run.abort();
  }

  /** Takes steps until none is left. A pool that cannot shrink only stays large, so it never rejects. */
  async runIfDue(image: Pick<Image, "reservedBytes" | "sizeBytes">): Promise<void> {
    const { clock, logger } = this.#host;
    const nowMs = clock.monotonicMs();
    if (nowMs < this.#busyAtMs + quietMs || !this.#afterFailure.isOver(nowMs)) return;
    if (nowMs < this.#lookedAtMs + lookMs) return;
    this.#lookedAtMs = nowMs;
    this.#run = new AbortController();
    const { signal: interrupted } = this.#run;
    try {
      if (this.#next(await this.#layoutOf(image)) === undefined) return;
      if (await this.#takeSteps(AbortSignal.any([this.#host.signal, interrupted]))) return;
    } catch (error) {
      if (!interrupted.aborted && !this.#host.signal.aborted) logger.info("cannot shrink a pool", { error });
    } finally {
      this.explainedBytes = 0;
    }
    this.#afterFailure.begin(clock.monotonicMs());
  }

  /** False if the steps have stopped gaining. */
  async #takeSteps(signal: AbortSignal): Promise<boolean> {
    let leastBytes = Number.POSITIVE_INFINITY;
    let hasTrimmed = false;
    try {
      for (let stale = 0; stale < maxStepsWithoutGain; stale += 1) {
        await this.#image.commit();
        await this.#image.readChunks();
        const { chunks } = this.#image;
        const sizeBytes = await this.#image.sizeBytes();
        const layout = await this.#layoutOf({ ...(await this.#image.blocks()), sizeBytes });
        // A trim moves chunks up on purpose.
        const step = hasTrimmed ? nextTrim(layout) : this.#next(layout);
        if (step === undefined) return true;
        hasTrimmed ||= nextShrink(layout) === undefined;
        const bytes = layout.reservedBytes + endOf(chunks) + bytesOf(chunks);
        if (bytes < leastBytes) stale = 0;
        leastBytes = Math.min(leastBytes, bytes);
        signal.throwIfAborted();
        const isMoving = step.type !== "cut" || step.toBytes < endOf(chunks);
        const largestBytes = Math.max(...chunks.map((chunk) => chunk.bytes));
        this.explainedBytes = isMoving ? layout.dataBytes + Math.min(layout.dataBytes, 2 * largestBytes) : 0;
        await this.#take(step, signal);
      }
      return false;
    } finally {
      if (hasTrimmed) this.#afterTrim.begin(this.#host.clock.monotonicMs());
    }
  }

  async #layoutOf({ reservedBytes, sizeBytes }: Pick<Image, "reservedBytes" | "sizeBytes">): Promise<Layout> {
    const hasLiveFiles = await this.#image.hasLiveFiles();
    const { dataBytes = reservedBytes, metadataBytes = 0 } = this.#image.meter.allocation() ?? {};
    const newChunkBytes = Math.max(chunkBytes, Math.min(this.#image.meter.maxChunkBytes(), sizeBytes / 10));
    return { chunks: this.#image.chunks, dataBytes, metadataBytes, reservedBytes, newChunkBytes, hasLiveFiles };
  }

  #next(layout: Layout): Shrink | undefined {
    if (layout.chunks.length === 0) return undefined;
    return (
      nextShrink(layout) ?? (this.#afterTrim.isOver(this.#host.clock.monotonicMs()) ? nextTrim(layout) : undefined)
    );
  }

  async #take(step: Shrink, signal: AbortSignal): Promise<void> {
    if (step.type !== "cut") await this.#image.preferLowGaps();
    if (step.type === "move") return this.#image.move(step.chunk, signal);
    if (step.type === "pack") return this.#image.pack(step.percent, signal);
    this.isCutting = true;
    await this.#image.cut(step.toBytes, signal).finally(() => (this.isCutting = false));
    this.#host.logger.debug("shrank a pool", { poolBytes: step.toBytes });
  }
}

import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { dayMs, Mutex, sleep, waitAtMost } from "@revoada/utils";
import {
  type Fill,
  hasRoom,
  headroomBytes,
  leastRoomBytes,
  maySpareSnapshots,
  mebibyte,
  nearlyFull,
  RewriteBudget,
  type Space,
  volumeIsFull,
} from "../core/space.ts";
import { BackgroundTask } from "./background-task.ts";
import { PoolLimit, sizeOfClaim } from "./pool-limit.ts";
import type { RoleContext } from "./role.ts";

/** After a large write, the pool is checked often for a while. */
const burst = { bytes: 8 * mebibyte, checkMs: 100, lastsMs: 5_000 };
/** Measuring walks all files, so it may take only this share of the time. */
const measuring = { minPauseMs: 3_000, share: 0.02, waitMs: 200, longWaitMs: 1_500 };
/** It doubles, because each pass rewrites and sends all files before the one at which it fails. */
const compactionRetryMs = 60_000;

/** Keeps room for the live files: measures them, frees wasted blocks and raises the limit of the pool. That waits for no snapshot, as the program does not either. */
export class PrimarySpace {
  readonly limit: PoolLimit;
  readonly #context: RoleContext;
  readonly #holdsBlocks: () => boolean;
  readonly #since: number;
  readonly #budget = new RewriteBudget();
  readonly #mutex = new Mutex();
  readonly #watching: BackgroundTask;
  readonly #measuring: BackgroundTask;
  readonly #committing: BackgroundTask;
  readonly #compacting: BackgroundTask;
  #fileBytes: number | undefined;
  /** What the pool held when they were measured. */
  #measuredAtBytes = 0;
  /** Their largest size since the pool has been short. */
  #fullestBytes = 0;
  /** Their largest size that snapshots may still hold, and when they last had it. */
  #peak = { bytes: 0, atMs: 0 };
  #isSizeStale = true;
  #measureAfterMs = Number.NEGATIVE_INFINITY;
  #compactAfterMs = Number.NEGATIVE_INFINITY;
  #compactedAtMs = Number.NEGATIVE_INFINITY;
  #burstUntilMs = Number.NEGATIVE_INFINITY;
  #takenBytes: number | undefined;
  #isMeasuring = false;
  #isLow = false;
  #freeBytes = Number.POSITIVE_INFINITY;
  #isCompactionDue = false;
  #failedPasses = 0;
  /** From when a backup or a move began to need snapshots. */
  #spared: Fill | undefined;

  /** `holdsBlocks` tells whether points may explain why the pool holds more than its files. */
  constructor(context: RoleContext, holdsBlocks: () => boolean) {
    this.#holdsBlocks = holdsBlocks;
    this.#context = context;
    this.#since = context.record().since;
    this.limit = new PoolLimit(context);
    this.#watching = new BackgroundTask("cannot check the pool of a standby volume", context, () => this.#watch());
    this.#measuring = new BackgroundTask("cannot measure the files of a standby volume", context, () =>
      this.#measure(),
    );
    this.#committing = new BackgroundTask("cannot sync the pool of a standby volume", context, () =>
      context.store.pool.commit(),
    );
    this.#compacting = new BackgroundTask("cannot compact the files of a standby volume", context, () =>
      this.#compact(),
    );
  }

  /** The size of the files, when they were last measured. */
  get fileBytes(): number | undefined {
    return this.#fileBytes;
  }

  /** True if its program is about to get `ENOSPC` from a full disk, or has. */
  get hasReachedDiskEnd(): boolean {
    return this.limit.isDiskFull && this.#freeBytes < headroomBytes / 2;
  }

  /** Says that the files have changed. The pool does not show a deletion while a snapshot keeps the blocks. */
  noteChange(): void {
    this.#isSizeStale = true;
  }

  /** Makes what room it can. Resolves with true if there is still too little, so that snapshots must go. */
  async isShort(): Promise<boolean> {
    const isShort = (await this.#lackOf(1)) !== undefined;
    this.#fullestBytes = isShort ? Math.max(this.#fullestBytes, this.#fileBytes ?? 0) : 0;
    return isShort;
  }

  /** Likewise, resolves with why the pool will soon be short. Its older points go then, before its copies must stop. */
  lackOfRoom(): Promise<string | undefined> {
    return this.#lackOf(2);
  }

  /** Says that the pool is short, and what to do. */
  fullError(): VolumeError {
    const remedy = this.limit.isDiskFull
      ? "its disk is full. Free room there, or delete files of the volume: see revoada df"
      : `${this.limit.obstacle ?? "it is short of room"}. Delete files, or raise its size`;
    return new VolumeError("VOLUME_COPY_FAILED", `${volumeIsFull}: ${remedy}`);
  }

  /** True while the snapshots of a backup or a move may stay, though the pool is short. It compares with the first call since `endSparing`. */
  async maySpare(): Promise<boolean> {
    const { freeBytes, pendingBytes } = await this.#context.store.pool.space();
    const now = { fileBytes: this.#fileBytes ?? 0, freeBytes: freeBytes + pendingBytes };
    const { fileBytes: mostBytes = 0, freeBytes: firstBytes = now.freeBytes } = this.#spared ?? {};
    this.#spared = { fileBytes: Math.max(mostBytes, now.fileBytes), freeBytes: firstBytes };
    this.noteChange();
    return maySpareSnapshots(this.#spared, now, sizeOfClaim(this.#context));
  }

  /** True if files were deleted from the full volume, and their room has not come back. */
  async keepsDeletedFiles(): Promise<boolean> {
    const { store, node } = this.#context;
    await waitAtMost(measuring.longWaitMs, this.#measuring.run(), node);
    const deletedBytes = this.#fullestBytes - (this.#fileBytes ?? 0);
    return deletedBytes > 2 * leastRoomBytes && (await store.pool.space()).freeBytes < deletedBytes / 2;
  }

  /** True if the files fill the pool by themselves, or wasted blocks may, which are being freed. To give up points would then gain nothing. */
  async arePointsBlameless({ hasCopies }: { readonly hasCopies: boolean }): Promise<boolean> {
    const { store, node } = this.#context;
    if (this.#isCompactionDue && this.#failedPasses === 0) return true;
    if (hasCopies && node.clock.monotonicMs() < this.#compactedAtMs + this.#keptMs) return true;
    const { usedBytes } = await store.pool.space();
    const leastBytes = usedBytes - Math.max(usedBytes / 20, 2 * leastRoomBytes);
    // The last measurement lags behind files that grow.
    if ((this.#fileBytes ?? 0) <= leastBytes) await waitAtMost(measuring.longWaitMs, this.#measuring.run(), node);
    return (this.#fileBytes ?? 0) > leastBytes || this.#isSizeUnknown(usedBytes);
  }

  endSparing(): void {
    this.#spared = undefined;
  }

  async #lackOf(margins: number): Promise<string | undefined> {
    const { freeBytes } = await this.#mutex.run(() => this.#check());
    void this.#watching.run();
    // A quiet volume must not lose its copies because another program has filled the disk.
    const isQuiet = this.limit.isDiskFull && this.#context.node.clock.monotonicMs() >= this.#burstUntilMs;
    return freeBytes < margins * (isQuiet ? leastRoomBytes : headroomBytes) ? this.limit.obstacle : undefined;
  }

  async #watch(): Promise<void> {
    const { node, signal } = this.#context;
    while (node.clock.monotonicMs() < this.#burstUntilMs) {
      await sleep(burst.checkMs, { clock: node.clock, signal });
      signal.throwIfAborted();
      await this.#mutex.run(() => this.#check());
    }
  }

  /** True while a measurement is under way that may explain most of what the pool holds beside the files. */
  #isSizeUnknown(usedBytes: number): boolean {
    return this.#isMeasuring && usedBytes - this.#measuredAtBytes > (usedBytes - (this.#fileBytes ?? 0)) / 2;
  }

  async #check(): Promise<Space> {
    const { store, node, isBusy } = this.#context;
    const before = await store.pool.space();
    const nowMs = node.clock.monotonicMs();
    this.#observe(before, nowMs);
    this.#isLow = !hasRoom(before, 2 * headroomBytes);
    const mayGrow = this.#isLow && this.limit.obstacle === undefined;
    if (this.#isSizeStale && (mayGrow || nowMs >= this.#measureAfterMs)) {
      const measured = this.#measuring.run();
      if (mayGrow || this.#fileBytes === undefined) await waitAtMost(measuring.waitMs, measured, node);
    }
    const measuredBytes = this.#fileBytes ?? 0;
    const addedBytes = Math.max(0, before.usedBytes + before.pendingBytes - this.#measuredAtBytes);
    const space = await this.limit.forFiles(before, { measuredBytes, mostBytes: measuredBytes + addedBytes });
    this.#freeBytes = space.freeBytes;
    if (space.pendingBytes > Math.max(burst.bytes, space.freeBytes / 4)) void this.#committing.run();
    this.#isCompactionDue ||= this.#isWorthCompacting(space, addedBytes);
    if (this.#isCompactionDue && isBusy() && nowMs >= this.#compactAfterMs) void this.#compacting.run();
    return space;
  }

  #observe(space: Space, nowMs: number): void {
    const takenBytes = space.usedBytes + space.pendingBytes;
    if (takenBytes !== this.#takenBytes) this.noteChange();
    if (takenBytes > (this.#takenBytes ?? takenBytes) + burst.bytes) this.#burstUntilMs = nowMs + burst.lastsMs;
    // Otherwise each start of the daemon would take a long history for waste.
    if (this.#takenBytes === undefined && this.#holdsBlocks()) this.#budget.spend();
    this.#takenBytes = takenBytes;
    this.#budget.observe(space);
  }

  /** How much of the pool may be deleted files that snapshots still have. A rewrite would not free those. */
  #deletedBytes({ usedBytes }: Space, fileBytes: number): number {
    const nowMs = this.#context.node.clock.monotonicMs();
    const isReleased = !this.#holdsBlocks() && nowMs > this.#peak.atMs + this.#keptMs + compactionRetryMs;
    if (fileBytes >= this.#peak.bytes || isReleased) this.#peak = { bytes: fileBytes, atMs: nowMs };
    else this.#peak = { ...this.#peak, bytes: Math.max(fileBytes, Math.min(this.#peak.bytes, usedBytes)) };
    return this.#peak.bytes - fileBytes;
  }

  /** The snapshots of the copies keep old blocks for some intervals. */
  get #keptMs(): number {
    return 4 * this.#context.record().settings.intervalMs;
  }

  /** `addedBytes` have come since the files were measured, and may be new files. */
  #isWorthCompacting(space: Space, addedBytes: number): boolean {
    if (this.#fileBytes === undefined) return false;
    const fileBytes = this.#fileBytes;
    const usedBytes = space.usedBytes - addedBytes - this.#deletedBytes(space, fileBytes);
    // Nothing tells waste from the blocks of points. So a rewrite, which doubles the files, must cost little beside what it may free.
    if (this.#holdsBlocks()) {
      const fits = space.freeBytes + space.spareBytes > Math.min(8 * fileBytes, 2 * fileBytes + headroomBytes);
      return fits && usedBytes > 3 * fileBytes + headroomBytes && this.#budget.allows(space, 2 * fileBytes);
    }
    // A rewrite cannot help files that fill the pool themselves, and would separate those that share blocks.
    if (usedBytes < 1.4 * fileBytes) return false;
    if (this.limit.obstacle !== undefined) return this.#budget.allows(space, 0);
    return usedBytes > 1.4 * fileBytes + 1.5 * headroomBytes && this.#budget.allows(space, fileBytes / 4);
  }

  async #measure(): Promise<void> {
    const { store, node, record, signal } = this.#context;
    const isNearlyFull = (): boolean => (this.#fileBytes ?? 0) > nearlyFull * sizeOfClaim(this.#context);
    const wasNearlyFull = isNearlyFull();
    const startedMs = node.clock.monotonicMs();
    this.#isSizeStale = false;
    this.#isMeasuring = true;
    try {
      const { usedBytes, pendingBytes } = await store.pool.space();
      this.#fileBytes = await store.pool.usedBytes(this.#since, signal);
      this.#measuredAtBytes = usedBytes + pendingBytes;
    } catch (error) {
      this.noteChange();
      throw error;
    } finally {
      this.#isMeasuring = false;
      const tookMs = node.clock.monotonicMs() - startedMs;
      this.#measureAfterMs = startedMs + Math.max(measuring.minPauseMs, tookMs / measuring.share);
    }
    // A pass that failed for lack of room is a health problem until the next one.
    if (wasNearlyFull && !isNearlyFull()) this.#compactAfterMs = Number.NEGATIVE_INFINITY;
    if (isNearlyFull() !== wasNearlyFull) node.tellController(record().id);
  }

  /** A pass that fails or is cut short stays due. */
  async #compact(): Promise<void> {
    const { store, node, record, signal } = this.#context;
    const steps = store.pool.compact(this.#since, signal)[Symbol.asyncIterator]();
    // A rewrite after the final snapshot would look like a write that no standby has.
    const next = async (): Promise<IteratorResult<number> | undefined> =>
      signal.aborted || store.state.closed !== undefined ? undefined : steps.next();
    try {
      let step = await store.exclusively(next);
      while (step !== undefined && step.done !== true) {
        // What is rewritten is also sent, and the copies must keep up.
        if (!this.#isLow) await node.sending.take(step.value, signal);
        step = await store.exclusively(next);
      }
      if (step === undefined) return;
    } catch (error) {
      this.#compactAfterMs = node.clock.monotonicMs() + Math.min(compactionRetryMs * 2 ** this.#failedPasses, dayMs);
      this.#failedPasses += 1;
      throw error;
    } finally {
      await steps.return?.();
    }
    this.#budget.spend();
    this.#compactedAtMs = node.clock.monotonicMs();
    this.#failedPasses = 0;
    this.#isCompactionDue = false;
    node.logger.info("compacted the files of a volume", { volume: record().id });
    await store.pool.commit();
  }
}

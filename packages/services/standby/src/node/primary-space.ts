import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { dayMs, Mutex, sleep, waitAtMost } from "@revoada/utils";
import {
  type Fill,
  growthFor,
  headroomOf,
  isWasteful,
  maySpareSnapshots,
  mebibyte,
  nearlyFull,
  RewriteBudget,
  type Space,
  volumeIsFull,
} from "../core/space.ts";
import { BackgroundTask } from "./background-task.ts";
import { PoolGrowth } from "./pool-growth.ts";
import type { RoleContext } from "./role.ts";

/** After a large write, the pool is checked often for a while. */
const burst = { bytes: 8 * mebibyte, checkMs: 100, lastsMs: 5_000 };
/** Measuring walks all files, so it may take only this share of the time. */
const measuring = { minPauseMs: 3_000, share: 0.02, waitMs: 200, longWaitMs: 1_500 };
/** It doubles, because each pass rewrites and sends all files before the one at which it fails. */
const compactionRetryMs = 60_000;

/** Keeps room for the live files: measures them, frees wasted blocks and grows the pool. Growth waits for no snapshot, as the program does not either. */
export class PrimarySpace {
  readonly growth: PoolGrowth;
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
  #isSizeStale = true;
  #measureAfterMs = Number.NEGATIVE_INFINITY;
  #compactAfterMs = Number.NEGATIVE_INFINITY;
  #burstUntilMs = Number.NEGATIVE_INFINITY;
  #takenBytes: number | undefined;
  #isLow = false;
  #isCompactionDue = false;
  #failedPasses = 0;
  /** From when a backup or a move began to need snapshots. */
  #spared: Fill | undefined;

  /** While `holdsBlocks`, the use of the pool says nothing about waste. Points give way first, and the files are rewritten if that was not enough. */
  constructor(context: RoleContext, holdsBlocks: () => boolean) {
    this.#holdsBlocks = holdsBlocks;
    this.#context = context;
    this.#since = context.record().since;
    this.growth = new PoolGrowth(context);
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

  /** Says that the files have changed. The pool does not show a deletion while a snapshot keeps the blocks. */
  noteChange(): void {
    this.#isSizeStale = true;
  }

  /** Makes what room it can. Resolves with true if there is still too little, so that snapshots must go. */
  async isShort(): Promise<boolean> {
    const { store, record } = this.#context;
    await this.#mutex.run(() => this.#check());
    void this.#watching.run();
    return this.growth.obstacle !== undefined && store.pool.isShort(record().sizeBytes);
  }

  /** Says that the pool is short, and what to do. */
  fullError(): VolumeError {
    const isOverfull = (this.#fileBytes ?? 0) > this.#context.record().sizeBytes;
    const remedy = isOverfull
      ? "its files exceed the claim. Delete some, or raise the claim's request"
      : `its pool cannot grow: ${this.growth.obstacle}. Free room on that disk, or delete files of the volume`;
    return new VolumeError("VOLUME_COPY_FAILED", `${volumeIsFull}: ${remedy}`);
  }

  /** True while the snapshots of a backup or a move may stay, though the pool is short. It compares with the first call since `endSparing`. */
  async maySpare(): Promise<boolean> {
    const { store, record } = this.#context;
    const { freeBytes, pendingBytes } = await store.pool.space();
    const now = { fileBytes: this.#fileBytes ?? 0, freeBytes: freeBytes + pendingBytes };
    const { fileBytes: mostBytes = 0, freeBytes: firstBytes = now.freeBytes } = this.#spared ?? {};
    this.#spared = { fileBytes: Math.max(mostBytes, now.fileBytes), freeBytes: firstBytes };
    this.noteChange();
    return maySpareSnapshots(this.#spared, now, record().sizeBytes);
  }

  /** True if the pool holds much more than its files and one version within the claim. */
  async holdsMoreThanClaim(): Promise<boolean> {
    const { store, record, signal } = this.#context;
    const { sizeBytes } = record();
    // Block groups of metadata count as used too.
    const limitBytes = (await store.pool.space()).usedBytes - sizeBytes - headroomOf(sizeBytes);
    // The last measurement lags behind files that grow.
    return (this.#fileBytes ?? 0) < limitBytes && (await store.pool.usedBytes(this.#since, signal)) < limitBytes;
  }

  /** True if files that exceed their claim fill the pool by themselves. To give up points would then end the history, and free next to nothing. */
  async isOverfull(): Promise<boolean> {
    const { store, record, node } = this.#context;
    const { sizeBytes } = record();
    const { usedBytes } = await store.pool.space();
    const leastBytes = Math.max(sizeBytes, usedBytes - headroomOf(sizeBytes));
    // The last measurement lags behind files that grow.
    if ((this.#fileBytes ?? 0) <= leastBytes) await waitAtMost(measuring.longWaitMs, this.#measuring.run(), node);
    return (this.#fileBytes ?? 0) > leastBytes;
  }

  endSparing(): void {
    this.#spared = undefined;
  }

  async #watch(): Promise<void> {
    const { node, signal } = this.#context;
    while (node.clock.monotonicMs() < this.#burstUntilMs) {
      await sleep(burst.checkMs, { clock: node.clock, signal });
      signal.throwIfAborted();
      await this.#mutex.run(() => this.#check());
    }
  }

  async #check(): Promise<void> {
    const { store, node, record, isBusy } = this.#context;
    const { sizeBytes } = record();
    const space = await store.pool.space();
    const nowMs = node.clock.monotonicMs();
    this.#observe(space, nowMs);
    const wantedBytes = headroomOf(sizeBytes) + headroomOf(0);
    this.#isLow = growthFor(space, sizeBytes, wantedBytes) > 0;
    const mayGrow = this.#isLow && this.growth.obstacle === undefined;
    if (this.#isSizeStale && (mayGrow || nowMs >= this.#measureAfterMs)) {
      const measured = this.#measuring.run();
      if (mayGrow || this.#fileBytes === undefined) await waitAtMost(measuring.waitMs, measured, node);
    }
    await this.growth.ensureFree(space, wantedBytes, this.#fileBytes);
    if (space.pendingBytes > Math.max(burst.bytes, space.freeBytes / 4)) void this.#committing.run();
    this.#isCompactionDue ||= this.#isWorthCompacting(space);
    if (this.#isCompactionDue && isBusy() && nowMs >= this.#compactAfterMs) void this.#compacting.run();
  }

  #observe(space: Space, nowMs: number): void {
    const takenBytes = space.usedBytes + space.pendingBytes;
    if (takenBytes !== this.#takenBytes) this.noteChange();
    if (takenBytes > (this.#takenBytes ?? takenBytes) + burst.bytes) this.#burstUntilMs = nowMs + burst.lastsMs;
    this.#takenBytes = takenBytes;
    this.#budget.observe(space);
  }

  #isWorthCompacting(space: Space): boolean {
    const { sizeBytes } = this.#context.record();
    if (this.#holdsBlocks()) return false;
    // A rewrite cannot help files that fill the pool themselves, and would separate those that share blocks.
    if (this.#fileBytes === undefined || 1.5 * this.#fileBytes > space.usedBytes) return false;
    if (this.growth.obstacle !== undefined) return this.#budget.allows(space, 0);
    return (this.#isLow || isWasteful(space, sizeBytes)) && this.#budget.allows(space, sizeBytes);
  }

  async #measure(): Promise<void> {
    const { store, node, record, signal } = this.#context;
    const isNearlyFull = (): boolean => (this.#fileBytes ?? 0) > nearlyFull * record().sizeBytes;
    const wasNearlyFull = isNearlyFull();
    const startedMs = node.clock.monotonicMs();
    this.#isSizeStale = false;
    try {
      this.#fileBytes = await store.pool.usedBytes(this.#since, signal);
    } catch (error) {
      this.noteChange();
      throw error;
    } finally {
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
    this.#failedPasses = 0;
    this.#isCompactionDue = false;
    node.logger.info("compacted the files of a volume", { volume: record().id });
    await store.pool.commit();
  }
}

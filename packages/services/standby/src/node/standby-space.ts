import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { growthFor, headroomOf, mebibyte, RewriteBudget } from "../core/space.ts";
import type { PointKeeper } from "./point-keeper.ts";
import { PoolGrowth } from "./pool-growth.ts";
import type { RoleContext } from "./role.ts";

function reserveFor(sizeBytes: number): number {
  return sizeBytes + 384 * mebibyte;
}

/** Keeps room for the next copy. A snapshot cannot be rewritten, so a standby sheds wasted blocks by fetching all files again. */
export class StandbySpace {
  /** Why the last `prepare` could not make room. */
  lackOfRoom: string | undefined;
  readonly #context: RoleContext;
  readonly #points: PointKeeper | undefined;
  readonly #growth: PoolGrowth;
  readonly #budget = new RewriteBudget();
  #wasStreamTooLarge = false;

  constructor(context: RoleContext, points?: PointKeeper) {
    this.#points = points;
    this.#context = context;
    this.#growth = new PoolGrowth(context);
  }

  /** True if the changes were larger than a full copy can be. They carry a hole in a file as zeros, and a full copy does not. */
  get needsFullCopy(): boolean {
    return this.#wasStreamTooLarge;
  }

  /** Grows the pool for a copy in which every file has changed. Resolves with why it cannot. */
  async reserve(): Promise<string | undefined> {
    await this.#growth.ensureFree(await this.#context.store.pool.space(), reserveFor(this.#context.record().sizeBytes));
    return this.#growth.obstacle;
  }

  /** Makes room for a copy in which every file has changed. Resolves with true if a full copy would free much. */
  async prepare(): Promise<boolean> {
    const { store, record } = this.#context;
    const { sizeBytes, since } = record();
    const wantedBytes = reserveFor(sizeBytes);
    const wastefulBytes = (2 + store.contents.setAside.length) * sizeBytes + 512 * mebibyte;
    await this.#points?.makeRoom();
    // The use of the pool then says nothing about waste, and a full copy would share no block with the points.
    const holdsBlocks = this.#points?.holdsBlocks === true;
    let space = await store.pool.space();
    if (growthFor(space, sizeBytes, wantedBytes) > 0 || (space.usedBytes > wastefulBytes && !holdsBlocks)) {
      await store.pool.reclaim();
      space = await store.pool.space();
    }
    this.#budget.observe(space);
    await this.#growth.ensureFree(space, wantedBytes);
    this.lackOfRoom = this.#growth.obstacle;
    if (holdsBlocks) return false;
    // A former primary has the original blocks, which must first be compared with what it has sent.
    const awaitsComparison = (store.state.verified?.since ?? since) !== since;
    if (this.#growth.obstacle === undefined)
      return !awaitsComparison && space.usedBytes > wastefulBytes && this.#budget.allows(space, sizeBytes);
    // In a pool that cannot grow, a full copy will not fit much longer. The claim is an estimate of its size.
    return space.freeBytes > sizeBytes / 2 && this.#budget.allows(space, 0);
  }

  /** Passes a stream on, and grows the pool under it. */
  async *guard(chunks: AsyncIterable<Uint8Array>, isFull: boolean): AsyncGenerator<Uint8Array, void> {
    // Before the stream, so that the changes go on if a full copy does not fit.
    if (isFull) this.#budget.spend();
    let leftBytes = isFull ? Number.POSITIVE_INFINITY : 1.1 * this.#context.record().sizeBytes + 64 * mebibyte;
    let uncheckedBytes = 0;
    for await (const chunk of chunks) {
      leftBytes -= chunk.length;
      this.#wasStreamTooLarge = leftBytes < 0;
      if (leftBytes < 0) throw new VolumeError("VOLUME_COPY_FAILED", "the changes are larger than the claim");
      yield chunk;
      uncheckedBytes += chunk.length;
      if (uncheckedBytes < 16 * mebibyte) continue;
      uncheckedBytes = 0;
      await this.#keepHeadroom();
    }
  }

  /** The copy comes before the history. */
  async #keepHeadroom(): Promise<void> {
    const { store } = this.#context;
    for (;;) {
      const space = await store.pool.space();
      await this.#growth.ensureFree(space, headroomOf(0));
      const { obstacle } = this.#growth;
      if (obstacle === undefined || space.freeBytes >= 0.6 * headroomOf(0)) return;
      const points = this.#points;
      if (points?.giveWay(obstacle, { sparesLast: false }) !== true) throw this.#growth.explain("its pool is full");
      await store.exclusively(() => points.prune());
      await store.pool.reclaim();
    }
  }
}

import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { leastRoomBytes, mebibyte, RewriteBudget } from "../core/space.ts";
import type { PointKeeper } from "./point-keeper.ts";
import { PoolLimit } from "./pool-limit.ts";
import type { RoleContext } from "./role.ts";
import type { Offer } from "./transfer.ts";

const checkBytes = 8 * mebibyte;

/** Keeps room for the next copy. A snapshot cannot be rewritten, so a standby sheds wasted blocks by fetching all files again. */
export class StandbySpace {
  /** Why the last `prepare` could not make room. */
  lackOfRoom: string | undefined;
  /** The size of the primary's files at the last copy. */
  fileBytes: number | undefined;
  readonly #context: RoleContext;
  readonly #points: PointKeeper | undefined;
  readonly #limit: PoolLimit;
  readonly #budget = new RewriteBudget();
  /** What the primary's pool held at the last copy. */
  #originalBytes = 0;
  #wasStreamTooLarge = false;

  constructor(context: RoleContext, points?: PointKeeper) {
    this.#points = points;
    this.#context = context;
    this.#limit = new PoolLimit(context);
  }

  /** True if the changes were larger than a full copy can be. They carry a hole in a file as zeros, and a full copy does not. */
  get needsFullCopy(): boolean {
    return this.#wasStreamTooLarge;
  }

  /** Makes room for the next part of a stream. Resolves with why there is none. */
  async reserve(): Promise<string | undefined> {
    const { freeBytes } = await this.#limit.forCopies(this.#originalBytes);
    return freeBytes < leastRoomBytes ? this.#limit.obstacle : undefined;
  }

  /** Makes room for a copy. Resolves with true if a full copy would free much. */
  async prepare(): Promise<boolean> {
    const { store, record } = this.#context;
    const { sizeBytes, since } = record();
    const fileBytes = this.fileBytes ?? sizeBytes;
    const wastefulBytes = (2 + store.contents.setAside.length) * fileBytes + 512 * mebibyte;
    await this.#points?.makeRoom();
    // The use of the pool then says nothing about waste, and a full copy would share no block with the points.
    const holdsBlocks = this.#points?.holdsBlocks === true;
    let space = await this.#limit.forCopies(this.#originalBytes);
    if (space.usedBytes > wastefulBytes && !holdsBlocks) {
      await store.pool.reclaim();
      space = await this.#limit.forCopies(this.#originalBytes);
    }
    this.#budget.observe(space);
    this.lackOfRoom = this.#limit.obstacle;
    // A former primary has the original blocks, which must first be compared with what it has sent.
    const awaitsComparison = (store.state.verified?.since ?? since) !== since;
    if (holdsBlocks || awaitsComparison || space.freeBytes + space.spareBytes < fileBytes) return false;
    return space.usedBytes > wastefulBytes && this.#budget.allows(space, fileBytes / 4);
  }

  /** Notes the sizes that an offer gives. Passes its stream on, and makes room under it. */
  guard({ chunks, ...sizes }: Pick<Offer, "chunks" | "fileBytes" | "usedBytes">, isFull: boolean): Offer["chunks"] {
    this.fileBytes = sizes.fileBytes;
    this.#originalBytes = sizes.usedBytes ?? Number.POSITIVE_INFINITY;
    return chunks && this.#guard(chunks, sizes, isFull);
  }

  async *#guard(
    chunks: AsyncIterable<Uint8Array>,
    { fileBytes = 0, usedBytes }: Pick<Offer, "fileBytes" | "usedBytes">,
    isFull: boolean,
  ): AsyncGenerator<Uint8Array, void> {
    // Before the stream, so that the changes go on if a full copy does not fit.
    if (isFull) this.#budget.spend();
    const space = await this.#limit.forCopies(this.#originalBytes);
    // Each attempt would fill the disk, and end the history for nothing.
    const roomBytes = space.freeBytes + space.spareBytes + (isFull ? 0 : space.usedBytes);
    if (Math.min(fileBytes, usedBytes ?? 0) > roomBytes + 128 * mebibyte)
      throw new VolumeError("VOLUME_REFUSED", "its disk lacks room for the files");
    const mostBytes = usedBytes === undefined ? this.#context.record().sizeBytes : Math.max(fileBytes, usedBytes);
    let leftBytes = isFull ? Number.POSITIVE_INFINITY : 1.1 * mostBytes + 64 * mebibyte;
    let uncheckedBytes = 0;
    for await (const chunk of chunks) {
      leftBytes -= chunk.length;
      this.#wasStreamTooLarge = leftBytes < 0;
      if (leftBytes < 0) throw new VolumeError("VOLUME_COPY_FAILED", "the changes are larger than the volume");
      yield chunk;
      uncheckedBytes += chunk.length;
      if (uncheckedBytes < checkBytes) continue;
      uncheckedBytes = 0;
      await this.#keepRoom();
    }
  }

  /** The copy comes before the history. */
  async #keepRoom(): Promise<void> {
    const { store } = this.#context;
    const points = this.#points;
    for (let lack = await this.reserve(); lack !== undefined; lack = await this.reserve()) {
      if (points?.giveWay(lack, { sparesLast: false }) !== true)
        throw new VolumeError("VOLUME_REFUSED", `its pool is full, and cannot grow: ${lack}`);
      await store.exclusively(() => points.prune());
      await store.pool.reclaim();
    }
  }
}

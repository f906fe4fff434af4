import { noLimitBytes } from "@revoada/workload/internal/objects";
import { newPoolBytes } from "../core/pool-size.ts";
import {
  hasRoom,
  headroomBytes,
  leastRoomBytes,
  limitFor,
  maxPoolBytesFor,
  needsBalance,
  type Space,
} from "../core/space.ts";
import type { RoleContext } from "./role.ts";

const balanceEveryMs = 60_000;

/** The limit of a volume's files. */
export function sizeOfClaim({ record }: Pick<RoleContext, "record">): number {
  const { sizeBytes, wantedBytes = sizeBytes } = record();
  return wantedBytes;
}

/** Raises the limit of a pool as snapshots and wasted blocks take its room, and remembers why it lacks some. */
export class PoolLimit {
  readonly #context: RoleContext;
  #limit = { sizeBytes: 0, bytes: 0 };
  #obstacle: string | undefined;
  #isDiskFull = false;
  #balancedMs = Number.NEGATIVE_INFINITY;

  constructor(context: RoleContext) {
    this.#context = context;
  }

  /** Why the pool has little room. */
  get obstacle(): string | undefined {
    return this.#obstacle;
  }

  /** True if that is the disk. */
  get isDiskFull(): boolean {
    return this.#isDiskFull;
  }

  /** For a primary: room for the rest of the claim, and a margin. Files that exceed their claim get no more. Resolves with the space then. */
  async forFiles(space: Space, files: { readonly measuredBytes: number; readonly mostBytes: number }): Promise<Space> {
    const sizeBytes = sizeOfClaim(this.#context);
    if (sizeBytes >= noLimitBytes) return this.#apply(space, Number.POSITIVE_INFINITY);
    const firstBytes = sizeBytes + 3 * headroomBytes;
    const formerBytes = this.#limit.sizeBytes === sizeBytes ? this.#limit.bytes : firstBytes;
    if (files.measuredBytes > sizeBytes) return this.#apply(space, formerBytes, "the files exceed the claim");
    const roomFor = (fileBytes: number): number => Math.max(0, sizeBytes - fileBytes) + 2 * headroomBytes;
    // The files must not inherit the room of a history that has gone.
    const freshBytes = limitFor(space, firstBytes, roomFor(files.measuredBytes));
    const keptBytes = formerBytes > freshBytes + 2 * headroomBytes ? freshBytes : formerBytes;
    return this.#apply(space, limitFor(space, keptBytes, roomFor(files.mostBytes)));
  }

  /**
   * For a standby: room for the next part of a stream. Btrfs makes smaller chunks in a smaller file system. A new pool stays as it is while the
   * primary's holds only `originalBytes`, since it could not become that small again.
   */
  async forCopies(originalBytes: number): Promise<Space> {
    const space = await this.#context.store.pool.space();
    const isTiny = Math.max(originalBytes, space.usedBytes + space.pendingBytes) <= leastRoomBytes;
    if (isTiny && space.capacityBytes === newPoolBytes && space.metadataFreeBytes > 1.5 * leastRoomBytes)
      return this.#apply(space, newPoolBytes);
    const isLoose = this.#limit.bytes - space.usedBytes > space.usedBytes / 2 + 8 * headroomBytes;
    return this.#apply(space, limitFor(space, isLoose ? 0 : this.#limit.bytes, 1.5 * headroomBytes));
  }

  async #apply(before: Space, wantedBytes: number, refusal?: string): Promise<Space> {
    const { node, record, store } = this.#context;
    const sizeBytes = sizeOfClaim(this.#context);
    const maxBytes = maxPoolBytesFor(sizeBytes, store.contents.setAside.length);
    const bytes = Math.min(wantedBytes, maxBytes);
    const isSame = bytes === this.#limit.bytes && before.isShared !== true;
    this.#limit = { sizeBytes, bytes };
    await store.pool.limit(bytes);
    const space = isSame ? before : await store.pool.space();
    const isLow = !hasRoom(space, 2 * headroomBytes);
    // A pool is also small for the moment in which it gives room back.
    this.#isDiskFull = isLow && space.capacityBytes < bytes && space.spareBytes < 2 * headroomBytes;
    const ofLimit = refusal ?? (wantedBytes > maxBytes ? "it has the largest size for this claim" : undefined);
    const ofPool = isLow && space.capacityBytes >= bytes ? ofLimit : undefined;
    const obstacle = this.#isDiskFull ? "its disk is full" : ofPool;
    if (obstacle !== undefined && this.#obstacle === undefined)
      node.logger.warn("a pool cannot grow", { volume: record().id, reason: obstacle });
    this.#obstacle = obstacle;
    if (obstacle !== undefined && needsBalance(space)) await this.#balance();
    return space;
  }

  async #balance(): Promise<void> {
    const { node, record, store } = this.#context;
    if (node.clock.monotonicMs() < this.#balancedMs + balanceEveryMs) return;
    await store.pool.balance().catch((error: unknown) => {
      node.logger.warn("cannot free room for the metadata of a pool", { volume: record().id, error });
    });
    this.#balancedMs = node.clock.monotonicMs();
  }
}

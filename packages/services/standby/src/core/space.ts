/**
 * How large a pool may get, and when its files are rewritten. `pool-size.ts` says how much of that it takes of its disk.
 *
 * A pool holds more than its files. Snapshots keep old blocks until the next copy. Btrfs also keeps a whole extent, up to 128 MiB, while a file
 * uses one block of it. That waste has no bound, and only a rewrite of the file frees it.
 */
import { noLimitBytes } from "@revoada/workload/internal/objects";

export const mebibyte: number = 2 ** 20;

/** Above this share of a claim, health warns. */
export const nearlyFull = 0.85;

/** How a primary begins to say that its pool is short. Its standbys recognize it. */
export const volumeIsFull = "the volume is full, and its copies have stopped";

/** What a fast program writes or wastes until its node reacts. It follows the speed of a disk, and not the claim. */
export const headroomBytes: number = 256 * mebibyte;

/** The room that a quiet volume needs for its copies. It counts on a full disk, where no pool has more. */
export const leastRoomBytes: number = 16 * mebibyte;

/** The space of a pool at one moment. */
export interface Space {
  readonly capacityBytes: number;
  /** What it takes of its machine's disk. */
  readonly reservedBytes: number;
  /** Its data and metadata, without `pendingBytes`. */
  readonly usedBytes: number;
  /** Written since the last commit, which may also free what it has overwritten. */
  readonly pendingBytes: number;
  /** True if other volumes and files add to `pendingBytes`. */
  readonly isShared?: boolean;
  /** What is left after `pendingBytes`. */
  readonly freeBytes: number;
  /** Metadata cannot use the free space in block groups of data. */
  readonly metadataFreeBytes: number;
  /** That free space. Once metadata runs out, Btrfs no longer counts it in `freeBytes`. */
  readonly dataGroupsFreeBytes?: number;
  /** What all pools together may still take of the disk. */
  readonly spareBytes: number;
}

/** What a new pool takes of its disk once it holds this much data. */
export function diskBytesFor(dataBytes: number): number {
  return Math.ceil(1.05 * dataBytes) + 320 * mebibyte;
}

/** Bounds what is not counted as files, such as a deleted file that is still open. */
export function maxPoolBytesFor(sizeBytes: number, setAsideCount: number): number {
  return sizeBytes >= noLimitBytes ? Number.POSITIVE_INFINITY : (5 + setAsideCount) * sizeBytes + 8_192 * mebibyte;
}

/** True if both data and metadata have this much room. */
export function hasRoom({ freeBytes, metadataFreeBytes }: Space, wantedBytes: number): boolean {
  return freeBytes >= wantedBytes && metadataFreeBytes >= Math.min(wantedBytes, headroomBytes) / 2;
}

/** The limit at which a pool has `wantedBytes` free. It rises in large steps, so that it does so seldom. */
export function limitFor(space: Space, limitBytes: number, wantedBytes: number): number {
  const { capacityBytes, freeBytes, metadataFreeBytes } = space;
  const missingBytes = Math.max(wantedBytes - freeBytes, headroomBytes / 2 - metadataFreeBytes);
  return capacityBytes + missingBytes <= limitBytes ? limitBytes : capacityBytes + missingBytes + headroomBytes;
}

/** True if metadata lacks room that block groups of data hold without using it. */
export function needsBalance({ freeBytes, metadataFreeBytes, dataGroupsFreeBytes = 0 }: Space): boolean {
  return metadataFreeBytes < leastRoomBytes && Math.max(freeBytes, dataGroupsFreeBytes) > headroomBytes;
}

/** How full a volume is. */
export interface Fill {
  readonly fileBytes: number;
  readonly freeBytes: number;
}

/**
 * Whether a backup or a move may keep its snapshots in a pool that is short, given how full that was when they began. They go once they hold the
 * blocks of deleted files, or have cost a program within its claim half of its room.
 */
export function maySpareSnapshots(before: Fill, now: Fill, sizeBytes: number): boolean {
  if (now.fileBytes < before.fileBytes - 16 * mebibyte) return false;
  return now.fileBytes > sizeBytes || now.freeBytes >= before.freeBytes / 2;
}

/** The use of a pool above which its older points give way. It falls as the disk fills, but a small history never pays for another app's files. */
export function historyLimitFor(
  { spareBytes, reservedBytes, usedBytes }: Space,
  volume: { readonly fileBytes: number; readonly sizeBytes: number; readonly setAsideCount: number },
): number {
  const { fileBytes, sizeBytes, setAsideCount } = volume;
  const roomBytes = spareBytes + reservedBytes - usedBytes;
  const allowedBytes = (2 + setAsideCount) * fileBytes + 1_024 * mebibyte + roomBytes / 4;
  return Math.min(allowedBytes, maxPoolBytesFor(sizeBytes, setAsideCount) - sizeBytes - 2_048 * mebibyte);
}

/** Tells whether enough was added to a pool since its last rewrite to pay for another. What a rewrite cannot free thus causes only one. */
export class RewriteBudget {
  #lowestUsedBytes = 0;

  /** Takes every measurement, because snapshots keep the old blocks for a while after a rewrite. */
  observe({ usedBytes }: Space): void {
    this.#lowestUsedBytes = Math.min(this.#lowestUsedBytes, usedBytes);
  }

  allows({ usedBytes }: Space, costBytes: number): boolean {
    return usedBytes > this.#lowestUsedBytes + costBytes + 128 * mebibyte;
  }

  spend(): void {
    this.#lowestUsedBytes = Number.POSITIVE_INFINITY;
  }
}

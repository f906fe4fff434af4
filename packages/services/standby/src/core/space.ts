/**
 * When a pool grows, and when its files are rewritten.
 *
 * A pool holds more than its files. Snapshots keep old blocks until the next copy. Btrfs also keeps a whole extent, up to 128 MiB, while a file
 * uses one block of it. That waste has no bound, and only a rewrite of the file frees it.
 */
export const mebibyte: number = 2 ** 20;

/** Above this share of a claim, health warns. */
export const nearlyFull = 0.85;

/** How a primary begins to say that its pool is short. Its standbys recognize it. */
export const volumeIsFull = "the volume is full, and its copies have stopped";

/** The space of a pool at one moment. */
export interface Space {
  readonly capacityBytes: number;
  /** What it takes of its machine's disk. */
  readonly reservedBytes: number;
  /** Without `pendingBytes`. */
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
}

/**
 * A new pool: the live files, as much again for old blocks, and three margins of 256 MiB. The files must always have one, the second takes what is
 * written while the pool grows or is compacted, and the third holds metadata. The margins follow the speed of a disk and not the claim.
 */
export function poolBytesFor(sizeBytes: number): number {
  return (2 * Math.ceil(sizeBytes / mebibyte) + 768) * mebibyte;
}

/** What a new pool takes of its disk once it holds this much data. */
export function diskBytesFor(dataBytes: number): number {
  return Math.ceil(1.05 * dataBytes) + 128 * mebibyte;
}

/** The room that the live files of a volume must always have. */
export function headroomOf(sizeBytes: number): number {
  return 256 * mebibyte + Math.min(sizeBytes / 4, 4_096 * mebibyte);
}

/** The free space at which a verification gives up its clone. That comes after growth has failed, and before the snapshots of the copies must go. */
export function cloneFloorBytes(sizeBytes: number, freeAtStartBytes: number): number {
  const spareBytes = Math.max(0, freeAtStartBytes - headroomOf(sizeBytes));
  return headroomOf(sizeBytes) + Math.min(spareBytes, headroomOf(0)) / 2;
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

/** Bounds what is not counted as files, such as a deleted file that is still open. */
export function maxPoolBytesFor(sizeBytes: number, setAsideCount: number): number {
  return (5 + setAsideCount) * sizeBytes + 8_192 * mebibyte;
}

/** The use of a pool above which points give way, and that above which also the last ones do. The first leaves a primary's pool about as it was made. */
export function historyLimitsFor(
  sizeBytes: number,
  setAsideCount: number,
): { readonly bytes: number; readonly lastBytes: number } {
  const bytes = (2 + setAsideCount) * sizeBytes + 1_024 * mebibyte;
  return { bytes, lastBytes: bytes + sizeBytes + 1_024 * mebibyte };
}

function lacksMetadataRoom({ metadataFreeBytes }: Space, sizeBytes: number): boolean {
  return metadataFreeBytes < headroomOf(sizeBytes) / 2;
}

/** True if metadata lacks room that block groups of data hold without using it. */
export function needsBalance(space: Space, sizeBytes: number): boolean {
  const { freeBytes, dataGroupsFreeBytes = 0 } = space;
  return lacksMetadataRoom(space, sizeBytes) && Math.max(freeBytes, dataGroupsFreeBytes) > headroomOf(sizeBytes);
}

/** By how much a pool must grow to have `wantedBytes` free. It grows in large steps, so that it does so seldom. */
export function growthFor(space: Space, sizeBytes: number, wantedBytes: number): number {
  if (space.freeBytes >= wantedBytes && !lacksMetadataRoom(space, sizeBytes)) return 0;
  return Math.max(wantedBytes - space.freeBytes, headroomOf(sizeBytes));
}

/** Tells whether enough was added to a pool since its last rewrite to pay for another. What a rewrite cannot free thus causes only one. */
export class RewriteBudget {
  #lowestUsedBytes = 0;

  /** Takes every measurement, because snapshots keep the old blocks for a while after a rewrite. */
  observe({ usedBytes }: Space): void {
    this.#lowestUsedBytes = Math.min(this.#lowestUsedBytes, usedBytes);
  }

  allows({ usedBytes }: Space, sizeBytes: number): boolean {
    return usedBytes > this.#lowestUsedBytes + sizeBytes / 4 + 128 * mebibyte;
  }

  spend(): void {
    this.#lowestUsedBytes = Number.POSITIVE_INFINITY;
  }
}

/** True if a primary should rewrite its files now, while there is room for it. */
export function isWasteful({ usedBytes, capacityBytes }: Space, sizeBytes: number): boolean {
  return usedBytes > Math.max(1.5 * sizeBytes + 256 * mebibyte, capacityBytes / 2);
}

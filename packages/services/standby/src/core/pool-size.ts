/**
 * What the file of a pool takes of its disk (ADR 0133).
 *
 * Btrfs writes only into its chunks, and puts each new one as low in the file as it can. So the file has reserved blocks up to the end of the last
 * chunk, and a margin. Beyond that it is sparse, and about as long as the disk has room. When that room goes, the file system is cut back to the
 * reserved blocks, so that a program gets `ENOSPC` and not a write that fails.
 */
import { mebibyte } from "./space.ts";

/** The size of a new pool. */
export const newPoolBytes: number = 64 * mebibyte;
/** The kernel resizes no file system to less. */
export const leastResizeBytes: number = 256 * mebibyte;
/** The smallest size that the kernel can be told to give the chunks of a large file system. */
export const chunkBytes: number = 256 * mebibyte;
/** Reservations are multiples of it. */
export const stepBytes: number = 16 * mebibyte;
const marginBytes = 32 * mebibyte;
/** Without a sparse part, the margin must take all that is written until the node reacts. */
const rigidMarginBytes = 512 * mebibyte;
/** What one pool may take of the room that is kept for quiet ones. */
const shareBytes = 128 * mebibyte;
/** ext4 has no file above 16 TiB. */
const maxSparseBytes = 2 ** 42;

/** The disk that pools share. */
export interface Disk {
  /** What any pool may take. */
  readonly spareBytes: number;
  /** What quiet pools may take beyond that, so that an app which fills the disk does not stop the others. */
  readonly keptBytes: number;
}

/** One pool's file. */
export interface Image {
  /** That of its file system. */
  readonly sizeBytes: number;
  readonly reservedBytes: number;
  /** Where its last chunk ends. */
  readonly endBytes: number;
  /** What it may write in the next seconds, judged by the last ones. */
  readonly aheadBytes: number;
  readonly limitBytes: number;
  /** What it has got of the disk's `keptBytes`. */
  readonly borrowedBytes: number;
  /** False if it must have no sparse part. */
  readonly isElastic: boolean;
}

export function roundUp(bytes: number): number {
  return stepBytes * Math.ceil(bytes / stepBytes);
}

export function roundDown(bytes: number): number {
  return stepBytes * Math.floor(bytes / stepBytes);
}

/** `evictionBytes` is the free space below which the node evicts pods. Pools stay well above it. */
export function diskOf(freeBytes: number, totalBytes: number, evictionBytes: number): Disk {
  const usableBytes = Math.max(0, freeBytes - 2 * evictionBytes);
  const keptBytes = Math.min(usableBytes, 512 * mebibyte, totalBytes / 20);
  return { spareBytes: usableBytes - keptBytes, keptBytes };
}

/** How far a file should have reserved blocks. It never falls: see {@link nextShrink}. */
export function reservationFor(image: Image, { spareBytes, keptBytes }: Disk): number {
  const { sizeBytes, reservedBytes, endBytes, aheadBytes, limitBytes, borrowedBytes, isElastic } = image;
  if (reservedBytes < leastResizeBytes) {
    const isWanted = Math.max(sizeBytes, limitBytes) >= leastResizeBytes;
    return Math.max(reservedBytes, isWanted && reservedBytes + spareBytes >= leastResizeBytes ? leastResizeBytes : 0);
  }
  const beyondBytes = (isElastic ? marginBytes : rigidMarginBytes) + aheadBytes;
  if (reservedBytes >= endBytes + beyondBytes / 2) return reservedBytes;
  const shared = aheadBytes > marginBytes ? 0 : Math.min(keptBytes, marginBytes, shareBytes - borrowedBytes);
  const allowedBytes = reservedBytes + Math.max(spareBytes, shared);
  const wantedBytes = roundDown(Math.min(roundUp(endBytes + beyondBytes), roundUp(limitBytes), allowedBytes));
  // A chunk may be written at any time.
  const neededBytes = Math.min(roundUp(endBytes), roundDown(reservedBytes + spareBytes + keptBytes));
  return Math.max(reservedBytes, wantedBytes, endBytes > reservedBytes ? neededBytes : 0);
}

/** The size that a file system should have. Each change is a commit, so it follows the disk only in steps. */
export function sizeFor(
  { sizeBytes, reservedBytes, limitBytes }: Pick<Image, "sizeBytes" | "reservedBytes" | "limitBytes">,
  spareBytes: number,
): number {
  const sizeAt = (share: number): number => {
    const withSpare = reservedBytes + roundDown(Math.min(share * spareBytes, maxSparseBytes));
    return Math.max(reservedBytes, Math.min(withSpare, roundUp(limitBytes)));
  };
  return sizeBytes >= sizeAt(0.75) && sizeBytes <= sizeAt(1) ? sizeBytes : sizeAt(0.9);
}

/** A part of the file that Btrfs has set up for one kind of blocks. */
export interface Chunk {
  readonly isData: boolean;
  readonly startBytes: number;
  readonly bytes: number;
}

/** What a pool holds, and where. */
export interface Layout {
  /** The lowest first. */
  readonly chunks: readonly Chunk[];
  readonly dataBytes: number;
  readonly metadataBytes: number;
  /** The size that a new chunk may have. */
  readonly newChunkBytes: number;
  readonly reservedBytes: number;
  /** True if a program may write to it. Unlike a copy, it does not try again after `ENOSPC`. */
  readonly hasLiveFiles: boolean;
}

/** A step that gives room back to the disk. */
export type Shrink =
  /** Frees the end of the file. The program has only the room below it meanwhile. */
  | { readonly type: "cut"; readonly toBytes: number }
  /** Empties a chunk into the others, or into a new one in the lowest gap. */
  | { readonly type: "move"; readonly chunk: Chunk }
  /** Does that with chunks of data that are less full than this. */
  | { readonly type: "pack"; readonly percent: number };

export function endOf(chunks: readonly Chunk[]): number {
  const last = chunks.at(-1);
  return last === undefined ? 0 : last.startBytes + last.bytes;
}

export function bytesOf(chunks: readonly Chunk[]): number {
  return chunks.reduce((sum, { bytes }) => sum + bytes, 0);
}

function dataChunkBytes({ chunks }: Layout): number {
  return bytesOf(chunks.filter(({ isData }) => isData));
}

/**
 * What a cut must leave behind the last chunk. A program keeps `chunkBytes` of room: in its chunks, or else for a whole new one. Btrfs may make that
 * just before the cut, and would close it to writes if it crossed the cut.
 */
function leastTailBytes(layout: Layout): number {
  const needsChunk = layout.hasLiveFiles && dataChunkBytes(layout) - layout.dataBytes < chunkBytes;
  return marginBytes + (needsChunk ? layout.newChunkBytes : 0);
}

/** The next step that frees much. */
export function nextShrink(layout: Layout): Shrink | undefined {
  const { chunks, dataBytes, reservedBytes, newChunkBytes } = layout;
  const tailBytes = reservedBytes - endOf(chunks);
  // The time of a cut grows with what it frees, so it leaves the program as much.
  if (tailBytes >= 2 * Math.max(chunkBytes, leastTailBytes(layout)))
    return { type: "cut", toBytes: roundUp(reservedBytes - Math.min(tailBytes / 2, 16 * chunkBytes)) };
  const groupBytes = dataChunkBytes(layout);
  // Btrfs keeps small, medium and large extents in chunks of their own.
  if (groupBytes - dataBytes >= Math.max(3 * newChunkBytes, dataBytes / 5))
    return { type: "pack", percent: Math.floor((100 * dataBytes) / groupBytes) + 1 };
  const hasGap = chunks.some(({ startBytes }, at) => startBytes - endOf(chunks.slice(at - 1, at)) >= newChunkBytes);
  const last = chunks.at(-1);
  return hasGap && last !== undefined ? { type: "move", chunk: last } : undefined;
}

/** The next step that frees the rest. A busy pool soon undoes it, so it is taken seldom. */
export function nextTrim(layout: Layout): Shrink | undefined {
  const { chunks, dataBytes, metadataBytes, reservedBytes, hasLiveFiles } = layout;
  const tidyBytes = Math.max(leastResizeBytes, roundUp(endOf(chunks) + leastTailBytes(layout)));
  // Btrfs empties a chunk only if the others and one new chunk can take its blocks, and a new one then has 16 MiB. That leaves no room for a program.
  const isTiny = !hasLiveFiles && Math.max(dataBytes, metadataBytes) <= 12 * mebibyte;
  if (isTiny && tidyBytes >= leastResizeBytes + 2 * marginBytes) {
    // Btrfs makes small chunks only while its file system is small. A large chunk would leave no place for them.
    const chunk = chunks.find(({ startBytes, bytes }) => startBytes < leastResizeBytes && bytes > marginBytes);
    return chunk === undefined ? { type: "cut", toBytes: leastResizeBytes } : { type: "move", chunk };
  }
  return reservedBytes >= tidyBytes + 2 * marginBytes ? { type: "cut", toBytes: tidyBytes } : undefined;
}

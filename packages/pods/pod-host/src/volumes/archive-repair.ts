/**
 * tar takes a file's size, then maps its holes, then reads it. If the file changes meanwhile, the three disagree: the map reaches beyond the size, which
 * tar 1.35 refuses, or the data has more or fewer blocks than the map says, which no tar reads.
 */
import type { ByteSource } from "@revoada/utils";
import { ByteReader } from "@revoada/utils/node";
import { blockBytes, bounded, damaged, padded, readExtents, readHeader } from "./archive-format.ts";

/** Each write to tar's pipe is a system call. */
const writeBytes = 65_536;

function isHeader(block: Buffer): boolean {
  return block.toString("latin1", 257, 265) === "ustar\u000000";
}

const isZero = (block: Buffer): boolean => block.every((byte) => byte === 0);

function* zeros(length: number): Generator<Uint8Array> {
  for (let left = length; left > 0; left -= writeBytes) yield Buffer.alloc(Math.min(left, writeBytes));
}

/** The data of a sparse file, followed by as many zeros as are asked for. Only `certainBytes` are sure to be there. */
class SparseData {
  readonly #reader: ByteReader;
  #certainBytes: number;

  constructor(reader: ByteReader, certainBytes: number) {
    this.#reader = reader;
    this.#certainBytes = certainBytes;
  }

  async *take(length: number): AsyncGenerator<Uint8Array> {
    const certain = Math.min(length, this.#certainBytes);
    this.#certainBytes -= certain;
    yield* this.#reader.stream(certain);
    for (let left = length - certain; left > 0; left -= blockBytes) {
      if (isHeader(await this.#reader.peek(blockBytes))) return yield* zeros(left);
      yield await this.#reader.read(blockBytes);
    }
  }
}

/** Cuts the extents at the file's size. The entry keeps its length, so its headers stay valid. */
async function* sparseContent(reader: ByteReader, entryBytes: number, fileBytes: number): AsyncGenerator<Uint8Array> {
  const { extents, mapBytes } = await readExtents(reader);
  if (extents.reduce((sum, { length }) => sum + length, mapBytes) > entryBytes) throw damaged();
  const within = (start: number, length: number): number => Math.max(0, Math.min(length, fileBytes - start));
  const lines = extents
    .filter(({ start, length }) => within(start, length) > 0)
    .map(({ start, length }) => `${start}\n${within(start, length)}\n`);
  // An empty extent sets the size of the file.
  const map = Buffer.from(`${lines.length + 1}\n${lines.join("")}${fileBytes}\n0\n`);
  let writtenBytes = padded(map.length);
  yield Buffer.concat([map], writtenBytes);
  const data = new SparseData(reader, padded(entryBytes) - mapBytes);
  for (const { start, length } of extents) {
    const keptBytes = padded(within(start, length));
    yield* data.take(keptBytes);
    for await (const _ of data.take(padded(length) - keptBytes));
    writtenBytes += keptBytes;
  }
  yield* zeros(padded(entryBytes) - writtenBytes);
}

async function* repairedParts(reader: ByteReader): AsyncGenerator<Uint8Array> {
  let followsSparse = false;
  let hasEnded = false;
  for (let block = await reader.peek(blockBytes); block.length > 0; block = await reader.peek(blockBytes)) {
    hasEnded = isZero(block);
    if (!isHeader(block)) {
      // Each short read of a sparse file has added a block.
      if (!hasEnded && !followsSparse) throw damaged();
      await reader.read(blockBytes);
      continue;
    }
    const { bytes, records, size } = await readHeader(reader);
    const fileBytes = records.get("GNU.sparse.realsize");
    followsSparse = fileBytes !== undefined;
    yield* bytes;
    yield* followsSparse ? sparseContent(reader, size, bounded(Number(fileBytes))) : reader.stream(padded(size));
  }
  // tar accepts an archive that was cut between two files.
  if (!hasEnded) throw damaged();
  yield* zeros(2 * blockBytes);
}

/** What `pack` has streamed, in a form that every GNU tar unpacks. A file that grew has the size that it had when tar came to it. */
export async function* repairedArchive(chunks: ByteSource): AsyncGenerator<Uint8Array> {
  const reader = new ByteReader(chunks, damaged);
  const pending: Uint8Array[] = [];
  let pendingBytes = 0;
  try {
    for await (const part of repairedParts(reader)) {
      pending.push(part);
      pendingBytes += part.length;
      if (pendingBytes < writeBytes) continue;
      yield Buffer.concat(pending.splice(0));
      pendingBytes = 0;
    }
    yield Buffer.concat(pending);
  } finally {
    reader.close();
  }
}

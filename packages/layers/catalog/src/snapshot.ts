import { createHash, type Hash } from "node:crypto";
import type { CatalogEntry, ClusterId, StoreReader } from "@revoada/fabric";
import { compareBytes, concatBytes, copyBytes, equalBytes, readUint32, writeUint32 } from "@revoada/utils";
import { decodeCanonical, encodeCanonical, isBytes, isCounter } from "./core/cbor.ts";
import type { StagedEntry } from "./core/command.ts";
import { keyFault } from "./core/limits.ts";
import { currentKeys, readEntries, readState } from "./core/read.ts";
import { treeSpaces, withSpaceEntries } from "./core/space-trees/snapshots.ts";
import { allSpaces, maxStoredValueBytes, valueLimitOf } from "./core/spaces/layout.ts";
import { CatalogNewerFormatError, CatalogSnapshotInvalidError, CatalogTooLargeError, noSnapshot } from "./errors.ts";

/*
 * The stream: magic (8 bytes), format (2 bytes), then frames of kind (1 byte), length (4 bytes) and canonical CBOR.
 *
 *   header   {revision, clusterId?}
 *   entries  [[key, value, createRevision, modRevision, version], …], keys rising within and across frames
 *   end      [number of entries, SHA-256 of everything before this frame]
 */
const magic = new TextEncoder().encode("RVDCATLG");
/** Format 2 has key spaces, and format 3 spaces with trees. A snapshot gets the oldest format that holds it, for the sake of older releases. */
const formatVersion = 3;
const preambleBytes = magic.length + 2;
const frameHeadBytes = 5;
const kinds = { header: 1, entries: 2, end: 3 } as const;
/** A frame closes once it holds this much; one entry may go beyond it. Small, because it is encoded without yielding to the event loop. */
const frameTargetBytes = 16_384;
/** Earlier releases wrote frames of this size. */
const largeFrameBytes = 262_144;
const maxFrameBytes = largeFrameBytes + maxStoredValueBytes + 4_096;

export interface SnapshotHeader {
  readonly revision: number;
  readonly clusterId?: ClusterId | undefined;
}

function frame(kind: number, payload: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(frameHeadBytes + payload.length);
  bytes[0] = kind;
  writeUint32(bytes, 1, payload.length);
  bytes.set(payload, frameHeadBytes);
  return bytes;
}

function preamble(version: number): Uint8Array {
  const bytes = new Uint8Array(preambleBytes);
  bytes.set(magic);
  bytes[magic.length + 1] = version;
  return bytes;
}

/** A skipped key counts too, because the writer yields only between frames. */
function entrySize(entry: CatalogEntry | number): number {
  return 32 + (typeof entry === "number" ? entry : entry.key.length + entry.value.length);
}

/** All live entries of a view that does not change, as a checked stream. */
export function* writeSnapshot(
  view: StoreReader,
  clusterId: ClusterId | undefined,
): Generator<Uint8Array, void, undefined> {
  const state = readState(view);
  const hash = createHash("sha256");
  const hashed = (bytes: Uint8Array): Uint8Array => {
    hash.update(bytes);
    return bytes;
  };
  const header = { revision: state.revision, ...(clusterId === undefined ? {} : { clusterId }) };
  const [spaceKey] = currentKeys(view, state, allSpaces);
  const spaces = treeSpaces(view, state);
  const format = spaces.size > 0 ? 3 : spaceKey === undefined ? 1 : 2;
  yield hashed(concatBytes([preamble(format), frame(kinds.header, encodeCanonical(header))]));
  let pending: CatalogEntry[] = [];
  let size = 0;
  let count = 0;
  const flush = (): Uint8Array => {
    const rows = pending.map(({ key, value, createRevision, modRevision, version }) => [
      key,
      value,
      createRevision,
      modRevision,
      version,
    ]);
    pending = [];
    size = 0;
    return hashed(frame(kinds.entries, encodeCanonical(rows)));
  };
  for (const entry of withSpaceEntries(readEntries(view, state), spaces)) {
    if (size > 0 && size + entrySize(entry) > frameTargetBytes) yield flush();
    size += entrySize(entry);
    if (typeof entry === "number") continue;
    pending.push(entry);
    count++;
  }
  if (pending.length > 0) yield flush();
  yield frame(kinds.end, encodeCanonical([count, new Uint8Array(hash.digest())]));
}

/** Parses and verifies one snapshot stream, frame by frame. */
export class SnapshotReader {
  readonly #maxBytes: number;
  readonly #hash: Hash = createHash("sha256");
  /** Parsed, but not yet yielded. */
  readonly #entries: StagedEntry[] = [];
  #count = 0;
  #buffer: Uint8Array = new Uint8Array(0);
  #begun = false;
  #header: SnapshotHeader | undefined;
  #lastKey: Uint8Array = new Uint8Array(0);
  #ended = false;
  #isVerified = false;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /**
   * Yields the entries in key order. They are verified only once it has ended.
   *
   * Throws `CATALOG_SNAPSHOT_INVALID`, `CATALOG_NEWER_FORMAT`, and `CATALOG_TOO_LARGE` beyond `maxBytes`.
   */
  async *read(
    chunks: AsyncIterable<Uint8Array>,
    signal: AbortSignal | undefined,
  ): AsyncIterable<readonly StagedEntry[]> {
    let bytes = 0;
    for await (const chunk of chunks) {
      signal?.throwIfAborted();
      if (!(chunk instanceof Uint8Array)) throw new CatalogSnapshotInvalidError("it does not consist of bytes");
      bytes += chunk.length;
      if (bytes > this.#maxBytes) throw new CatalogTooLargeError(`the snapshot is larger than ${this.#maxBytes} bytes`);
      // Slicing avoids copying the rest of a huge chunk for every frame.
      for (let at = 0; at < chunk.length; at += largeFrameBytes) {
        this.#push(chunk.subarray(at, at + largeFrameBytes));
        if (this.#entries.length > 0) yield this.#entries.splice(0);
      }
    }
    if (!this.#ended) throw new CatalogSnapshotInvalidError("it is truncated");
    this.#isVerified = true;
  }

  /** Returns the header. Throws unless `read` has verified the whole stream. */
  finish(): SnapshotHeader {
    if (this.#isVerified && this.#header !== undefined) return this.#header;
    throw new CatalogSnapshotInvalidError("it was not read to its end");
  }

  #push(chunk: Uint8Array): void {
    this.#buffer = this.#buffer.length === 0 ? copyBytes(chunk) : concatBytes([this.#buffer, chunk]);
    if (!this.#begun && !this.#begin()) return;
    while (this.#next());
  }

  #begin(): boolean {
    const seen = this.#buffer.subarray(0, magic.length);
    if (!equalBytes(seen, magic.subarray(0, seen.length))) throw new CatalogSnapshotInvalidError(noSnapshot);
    if (this.#buffer.length < preambleBytes) return false;
    const version = (this.#buffer[magic.length] as number) * 256 + (this.#buffer[magic.length + 1] as number);
    if (version > formatVersion) throw new CatalogNewerFormatError("the snapshot", version, formatVersion);
    if (version === 0) throw new CatalogSnapshotInvalidError(`format ${version} does not exist`);
    this.#take(preambleBytes);
    this.#begun = true;
    return true;
  }

  #next(): boolean {
    if (this.#buffer.length === 0) return false;
    if (this.#ended) throw new CatalogSnapshotInvalidError("it has trailing data");
    if (this.#buffer.length < frameHeadBytes) return false;
    const length = readUint32(this.#buffer, 1);
    if (length > maxFrameBytes) throw new CatalogSnapshotInvalidError(`a frame of ${length} bytes is too large`);
    if (this.#buffer.length < frameHeadBytes + length) return false;
    const kind = this.#buffer[0];
    const payload = this.#buffer.subarray(frameHeadBytes, frameHeadBytes + length);
    if (kind === kinds.header && this.#header === undefined) this.#header = readHeader(payload);
    else if (kind === kinds.entries && this.#header !== undefined) this.#readEntries(payload);
    else if (kind === kinds.end && this.#header !== undefined) this.#readEnd(payload);
    else throw new CatalogSnapshotInvalidError(`unexpected frame of kind ${kind}`);
    this.#take(frameHeadBytes + length);
    return true;
  }

  #take(length: number): void {
    if (!this.#ended) this.#hash.update(this.#buffer.subarray(0, length));
    this.#buffer = this.#buffer.subarray(length);
  }

  #readEntries(payload: Uint8Array): void {
    const rows = decodeCanonical(payload);
    if (!Array.isArray(rows)) throw new CatalogSnapshotInvalidError("entries cannot be read");
    for (const row of rows as unknown[]) {
      const entry = readEntryRow(row);
      if (entry === undefined) throw new CatalogSnapshotInvalidError("an entry cannot be read");
      if (compareBytes(this.#lastKey, entry.key) >= 0) throw new CatalogSnapshotInvalidError("keys are out of order");
      this.#lastKey = entry.key;
      this.#entries.push(entry);
      this.#count++;
    }
  }

  #readEnd(payload: Uint8Array): void {
    const fields = decodeCanonical(payload);
    const [count, digest] = Array.isArray(fields) ? (fields as unknown[]) : [];
    if (!isCounter(count) || !isBytes(digest)) throw new CatalogSnapshotInvalidError("its end cannot be read");
    if (count !== this.#count) throw new CatalogSnapshotInvalidError(`expected ${count} entries, found ${this.#count}`);
    if (!equalBytes(digest, this.#hash.digest())) throw new CatalogSnapshotInvalidError("checksum mismatch");
    this.#ended = true;
  }
}

function readHeader(payload: Uint8Array): SnapshotHeader {
  const header = decodeCanonical(payload) as Partial<Record<keyof SnapshotHeader, unknown>> | null | undefined;
  if (typeof header !== "object" || header === null || !isCounter(header.revision)) {
    throw new CatalogSnapshotInvalidError("its header cannot be read");
  }
  const { revision, clusterId } = header;
  if (clusterId !== undefined && typeof clusterId !== "string")
    throw new CatalogSnapshotInvalidError("its header cannot be read");
  return { revision, ...(clusterId === undefined ? {} : { clusterId: clusterId as ClusterId }) };
}

function readEntryRow(row: unknown): StagedEntry | undefined {
  if (!Array.isArray(row) || row.length !== 5) return undefined;
  const [key, value, ...numbers] = row as unknown[];
  if (!isBytes(key) || !isBytes(value) || !numbers.every(isCounter)) return undefined;
  if (keyFault(key) !== undefined || value.length > valueLimitOf(key)) return undefined;
  return { key, value };
}

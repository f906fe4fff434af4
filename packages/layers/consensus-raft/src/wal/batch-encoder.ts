import type { LogBase, LogBatch, LogEntry, Random } from "@revoada/fabric";
import { crcOfUint32 } from "./crc.ts";
import {
  alignUp,
  batchAlignBytes,
  beginMagic,
  commitMagic,
  encodeConfiguration,
  encodeText,
  flagMasked,
  flagMoved,
  flagPresent,
  frameBytes,
  frameSeed,
  paddingByte,
  recordAlignBytes,
  recordCrc,
  recordType,
  sectorBytes,
  viewOf,
  writeBatchFrame,
  writeUint64,
} from "./format.ts";

/** One caller's records, written in field order. */
export interface WalStep extends LogBatch {
  readonly reset?: LogBase;
  readonly base?: LogBase;
  readonly suspect?: boolean;
  /** The entries are rewritten so that their old segment can be deleted. */
  readonly moved?: boolean;
  /** The group is dropped for good. */
  readonly forget?: boolean;
  /** The log goes on in the segment of this sequence. */
  readonly seal?: number;
}

/** The record before the steps of one group in a batch of many groups. */
export interface GroupMark {
  readonly number: number;
  /** One of `groupKind`. */
  readonly kind: number;
  readonly section: number;
  readonly definition?: Uint8Array;
}

/** Steps of one group that follow one another in a batch; without a mark in a log of one group. */
export interface Section {
  readonly mark?: GroupMark;
  readonly steps: readonly WalStep[];
}

/** A batch as it goes to the disk. */
export interface EncodedBatch {
  readonly buffers: readonly Uint8Array[];
  readonly length: number;
  /** Where each entry's record begins in the segment, in the order of the entries. */
  readonly entryOffsets: readonly number[];
}

/**
 * Payloads up to this are copied behind their heads, longer ones are handed to `writev` as they are. Between 1 KiB and 16 KiB no
 * difference could be measured; at 256 bytes copying takes a fifth less CPU, at 64 KiB it is memory traffic for nothing.
 */
const copyUpToBytes = 4096;
const scratchKeepBytes = 1 << 20;

const entryKinds: readonly LogEntry["kind"][] = ["command", "noop", "configuration"];

/** Decodes a stored entry kind. */
export function entryKindOf(code: number): LogEntry["kind"] | undefined {
  return entryKinds[code];
}

function bodyOfBase(base: LogBase): Uint8Array | undefined {
  return base.configuration === undefined ? undefined : encodeConfiguration(base.configuration);
}

function recordLength(bodyLength: number): number {
  return frameBytes + alignUp(bodyLength, recordAlignBytes);
}

/** Bytes that the step's records take in a batch. */
export function stepBytes(step: WalStep): number {
  let total = 0;
  if (step.reset !== undefined) total += recordLength(bodyOfBase(step.reset)?.length ?? 0);
  if (step.truncateFrom !== undefined) total += recordLength(0);
  for (const entry of step.entries) total += recordLength(entry.payload.length);
  if (step.base !== undefined) total += recordLength(bodyOfBase(step.base)?.length ?? 0);
  if (step.hardState !== undefined) total += recordLength(Buffer.byteLength(step.hardState.vote ?? ""));
  if (step.suspect !== undefined) total += recordLength(0);
  if (step.forget === true) total += recordLength(0);
  if (step.seal !== undefined) total += recordLength(0);
  return total;
}

/** Bytes that the sections' records take in a batch. */
export function sectionsBytes(sections: readonly Section[]): number {
  let total = 0;
  for (const { mark, steps } of sections) {
    if (mark !== undefined) total += recordLength(mark.definition?.length ?? 0);
    for (const step of steps) total += stepBytes(step);
  }
  return total;
}

/** Bytes of a batch whose records take `recordsBytes`. */
export function batchBytes(recordsBytes: number): number {
  return frameBytes + alignUp(recordsBytes, batchAlignBytes) + frameBytes;
}

/** Bytes that an entry's record takes. */
export function entryBytes(payloadLength: number): number {
  return recordLength(payloadLength);
}

/** Encodes batches. It reuses its buffer, so each batch must be written before the next is encoded. */
export class BatchEncoder {
  readonly #random: Random;
  #scratch: Uint8Array<ArrayBuffer> = new Uint8Array(64 * 1024);

  #head: Uint8Array = this.#scratch;
  #view: DataView = viewOf(this.#scratch);
  #headAt = 0;
  #sliceFrom = 0;
  #position = 0;
  #segmentSeed = 0;
  #recordCount = 0;
  #recordsCrc = 0;
  #buffers: Uint8Array[] = [];
  #entryOffsets: number[] = [];

  constructor(random: Random) {
    this.#random = random;
  }

  /** `recordsBytes` is what {@link sectionsBytes} says; `offset` is where the batch will stand in its segment. */
  encode(
    sections: readonly Section[],
    recordsBytes: number,
    at: { readonly segmentSeed: number; readonly offset: number; readonly number: number },
  ): EncodedBatch {
    const length = batchBytes(recordsBytes);
    let byReference = 0;
    for (const { mark, steps } of sections) {
      if ((mark?.definition?.length ?? 0) > copyUpToBytes) byReference += mark?.definition?.length ?? 0;
      for (const step of steps) {
        for (const entry of step.entries) if (entry.payload.length > copyUpToBytes) byReference += entry.payload.length;
      }
    }
    this.#begin(length - byReference, at.offset, at.segmentSeed);
    for (const { mark, steps } of sections) {
      if (mark !== undefined) this.#mark(mark);
      for (const step of steps) this.#step(step);
    }
    this.#pad(at.offset + length - frameBytes - this.#position);
    const frame = { length, recordCount: this.#recordCount, number: at.number };
    writeBatchFrame(this.#head, this.#view, 0, beginMagic, frame, 0, frameSeed(at.segmentSeed, at.offset));
    writeBatchFrame(
      this.#head,
      this.#view,
      this.#headAt,
      commitMagic,
      frame,
      this.#recordsCrc,
      frameSeed(at.segmentSeed, this.#position),
    );
    this.#headAt += frameBytes;
    this.#cut();
    const encoded = { buffers: this.#buffers, length, entryOffsets: this.#entryOffsets };
    this.#buffers = [];
    this.#entryOffsets = [];
    return encoded;
  }

  #begin(headBytes: number, offset: number, segmentSeed: number): void {
    if (headBytes <= this.#scratch.length) this.#head = this.#scratch;
    else {
      const grown = new Uint8Array(alignUp(headBytes, 64 * 1024));
      if (grown.length <= scratchKeepBytes) this.#scratch = grown;
      this.#head = grown;
    }
    this.#view = viewOf(this.#head);
    this.#headAt = frameBytes;
    this.#sliceFrom = 0;
    this.#position = offset + frameBytes;
    this.#segmentSeed = segmentSeed;
    this.#recordCount = 0;
    this.#recordsCrc = 0;
  }

  #mark({ number, kind, section, definition }: GroupMark): void {
    const flags = definition === undefined ? 0 : flagPresent;
    this.#record(recordType.group, kind, flags, number, section, definition);
  }

  #step(step: WalStep): void {
    if (step.reset !== undefined) this.#base(recordType.reset, step.reset);
    if (step.truncateFrom !== undefined) this.#record(recordType.truncate, 0, 0, step.truncateFrom, 0, undefined);
    const entryFlags = step.moved === true ? flagMoved : 0;
    for (const entry of step.entries) {
      this.#entryOffsets.push(this.#position);
      this.#record(
        recordType.entry,
        entryKinds.indexOf(entry.kind),
        entryFlags,
        entry.index,
        entry.term,
        entry.payload,
      );
    }
    if (step.base !== undefined) this.#base(recordType.base, step.base);
    if (step.hardState !== undefined) {
      const { term, vote, commitIndex } = step.hardState;
      const flags = vote === undefined ? 0 : flagPresent;
      this.#record(
        recordType.hardState,
        0,
        flags,
        term,
        commitIndex,
        vote === undefined ? undefined : encodeText(vote),
      );
    }
    if (step.suspect !== undefined) this.#record(recordType.suspect, 0, 0, step.suspect ? 1 : 0, 0, undefined);
    if (step.forget === true) this.#record(recordType.forget, 0, 0, 0, 0, undefined);
    if (step.seal !== undefined) this.#record(recordType.seal, 0, 0, step.seal, 0, undefined);
  }

  #base(type: number, base: LogBase): void {
    const body = bodyOfBase(base);
    this.#record(type, 0, body === undefined ? 0 : flagPresent, base.index, base.term, body);
  }

  #record(
    type: number,
    kind: number,
    flags: number,
    first: number,
    second: number,
    body: Uint8Array | undefined,
  ): void {
    const head = this.#head;
    const view = this.#view;
    const at = this.#headAt;
    let stored = body ?? emptyBody;
    let mask = 0;
    if (stored.length >= sectorBytes && hasZeroSector(stored, this.#position + frameBytes)) {
      [stored, mask] = this.#mask(stored);
    }
    view.setUint32(at + 4, stored.length, true);
    head[at + 8] = type;
    head[at + 9] = kind;
    view.setUint16(at + 10, mask === 0 ? flags : flags | flagMasked, true);
    view.setUint32(at + 12, mask, true);
    writeUint64(view, at + 16, first);
    writeUint64(view, at + 24, second);
    const crc = recordCrc(head, at, stored, frameSeed(this.#segmentSeed, this.#position));
    view.setUint32(at, crc, true);
    this.#recordsCrc = crcOfUint32(crc, this.#recordsCrc);
    this.#recordCount++;
    this.#headAt += frameBytes;
    this.#position += frameBytes;
    this.#body(stored);
  }

  #body(stored: Uint8Array): void {
    if (stored.length > copyUpToBytes) {
      this.#cut();
      this.#buffers.push(stored);
    } else if (stored.length > 0) {
      this.#head.set(stored, this.#headAt);
      this.#headAt += stored.length;
    }
    this.#position += stored.length;
    this.#pad(alignUp(stored.length, recordAlignBytes) - stored.length);
  }

  #pad(length: number): void {
    for (let at = 0; at < length; at++) this.#head[this.#headAt + at] = paddingByte;
    this.#headAt += length;
    this.#position += length;
  }

  /** Emits the bytes written since the last cut. */
  #cut(): void {
    if (this.#headAt > this.#sliceFrom) this.#buffers.push(this.#head.subarray(this.#sliceFrom, this.#headAt));
    this.#sliceFrom = this.#headAt;
  }

  /** A 4 MiB body rules out at most 8,192 of 2^32 masks, and cannot predict the next one. */
  #mask(body: Uint8Array): [Uint8Array, number] {
    for (;;) {
      const mask = this.#random.uint32();
      if (mask === 0) continue;
      const masked = applyMask(body, mask);
      if (!hasZeroSector(masked, this.#position + frameBytes)) return [masked, mask];
    }
  }
}

const emptyBody = new Uint8Array(0);

/** A copy of `body` XORed with `mask`. */
export function applyMask(body: Uint8Array, mask: number): Uint8Array {
  const masked = new Uint8Array(body.length);
  for (let at = 0; at < body.length; at++) masked[at] = (body[at] as number) ^ (mask >>> ((at & 3) << 3));
  return masked;
}

/** True if `body`, standing at `offset` of a file, covers a whole sector with zeros. */
function hasZeroSector(body: Uint8Array, offset: number): boolean {
  for (let from = alignUp(offset, sectorBytes) - offset; from + sectorBytes <= body.length; from += sectorBytes) {
    if (isZero(body, from, from + sectorBytes)) return true;
  }
  return false;
}

/** True if `bytes[from, to)` are all zero. */
export function isZero(bytes: Uint8Array, from: number, to: number): boolean {
  for (let at = from; at < to; at++) if (bytes[at] !== 0) return false;
  return true;
}

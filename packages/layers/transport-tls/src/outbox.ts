import type { TLSSocket } from "node:tls";
import { segmentBytes } from "./core/segment.ts";

/**
 * Payloads up to this size are copied into one buffer with their headers. A write call costs more than a small copy,
 * and `node:tls` would copy a vectored write into a new buffer anyway.
 */
const copiedBytes = segmentBytes;
/** Buffers grow with the traffic from this size to that of a burst. */
const firstSlabBytes = 16 * 1024;
/** The size of one socket write, small enough to observe progress and to interleave streams. */
const burstBytes = 256 * 1024;
const spareSlabs = 3;
/** Buffers of this size or more are written alone, because `node:tls` copies vectored writes. */
const aloneBytes = 32 * 1024;

interface Chunk {
  readonly bytes: Uint8Array;
  /** The buffer that is free again once this chunk is written. */
  readonly freed: Buffer | undefined;
}

/**
 * The output queue of one connection.
 *
 * Frames added by one callback and its promise jobs are sent in one write. Payloads must not be modified afterwards.
 */
export class Outbox {
  readonly #socket: TLSSocket;
  readonly #onDrain: () => void;
  #slab: Buffer = Buffer.allocUnsafeSlow(firstSlabBytes);
  #slabStart = 0;
  #slabEnd = 0;
  #chunks: Chunk[] = [];
  #writing: readonly Chunk[] = [];
  readonly #spare: Buffer[] = [];
  #waitingBytes = 0;
  #writingBytes = 0;
  #writtenBytes = 0;
  #scheduled = false;
  #closed = false;
  readonly #flush = (): void => this.#onTurn();
  readonly #written = (): void => this.#onWritten();

  /** `onDrain` is called after each completed write. */
  constructor(socket: TLSSocket, onDrain: () => void) {
    this.#socket = socket;
    this.#onDrain = onDrain;
  }

  /** Bytes not yet written to the kernel. */
  get queuedBytes(): number {
    return this.#waitingBytes + this.#writingBytes;
  }

  /** Bytes written to the kernel so far. */
  get writtenBytes(): number {
    return this.#writtenBytes;
  }

  /** The buffer that holds the last reserved header. */
  get slab(): Uint8Array {
    return this.#slab;
  }

  /** Makes room for a header; returns its offset in {@link slab}. */
  reserve(bytes: number): number {
    if (this.#slab.length - this.#slabEnd < bytes) this.#nextSlab(bytes);
    const offset = this.#slabEnd;
    this.#slabEnd += bytes;
    this.#waitingBytes += bytes;
    if (!this.#scheduled) this.#schedule();
    return offset;
  }

  append(bytes: Uint8Array): void {
    const { length } = bytes;
    if (length <= copiedBytes) {
      const offset = this.reserve(length);
      this.#slab.set(bytes, offset);
      return;
    }
    this.#seal(undefined);
    for (let offset = 0; offset < length; offset += burstBytes) {
      const part = length <= burstBytes ? bytes : bytes.subarray(offset, offset + burstBytes);
      this.#chunks.push({ bytes: part, freed: undefined });
    }
    this.#waitingBytes += length;
    if (!this.#scheduled) this.#schedule();
  }

  /** Hands everything to the socket at once; nothing may be added afterwards. */
  finish(): void {
    this.#seal(undefined);
    this.#closed = true;
    this.#socket.cork();
    for (const chunk of this.#chunks) this.#socket.write(chunk.bytes);
    this.#socket.uncork();
    this.#chunks = [];
  }

  /** Discards queued output. Nothing may be added afterwards. */
  discard(): void {
    this.#closed = true;
    this.#chunks = [];
    this.#slabStart = this.#slabEnd;
    this.#waitingBytes = 0;
  }

  /**
   * Flushes after the current callback and any running promise jobs, so that all requests triggered by one chunk of
   * responses share a write. Waiting for the next turn would leave the socket idle.
   */
  #schedule(): void {
    this.#scheduled = true;
    process.nextTick(this.#flush);
  }

  #onTurn(): void {
    this.#scheduled = false;
    if (this.#writingBytes === 0) this.#write();
  }

  #write(): void {
    if (this.#closed || this.#waitingBytes === 0) return;
    this.#seal(undefined);
    const chunks = this.#takeBurst();
    this.#writing = chunks;
    this.#waitingBytes -= this.#writingBytes;
    const last = chunks.length - 1;
    if (last === 0) {
      this.#socket.write((chunks[0] as Chunk).bytes, this.#written);
      return;
    }
    this.#socket.cork();
    for (let index = 0; index < last; index++) this.#socket.write((chunks[index] as Chunk).bytes);
    this.#socket.write((chunks[last] as Chunk).bytes, this.#written);
    this.#socket.uncork();
  }

  #takeBurst(): Chunk[] {
    let count = 0;
    let bytes = 0;
    for (const chunk of this.#chunks) {
      if (count > 0 && (bytes >= aloneBytes || chunk.bytes.length >= aloneBytes)) break;
      count += 1;
      bytes += chunk.bytes.length;
    }
    this.#writingBytes = bytes;
    if (count < this.#chunks.length) return this.#chunks.splice(0, count);
    const all = this.#chunks;
    this.#chunks = [];
    return all;
  }

  #onWritten(): void {
    this.#writtenBytes += this.#writingBytes;
    this.#writingBytes = 0;
    for (const { freed } of this.#writing)
      if (freed !== undefined && this.#spare.length < spareSlabs) this.#spare.push(freed);
    this.#writing = [];
    if (this.#closed) return;
    if (this.#waitingBytes === 0) {
      // The kernel has copied everything, so the slab can be reused.
      this.#slabStart = 0;
      this.#slabEnd = 0;
    }
    this.#onDrain();
    // Writes what `onDrain` has added at once, to keep the socket busy.
    if (this.#writingBytes === 0) this.#write();
  }

  #seal(freed: Buffer | undefined): void {
    if (this.#slabEnd === this.#slabStart) return;
    this.#chunks.push({ bytes: this.#slab.subarray(this.#slabStart, this.#slabEnd), freed });
    this.#slabStart = this.#slabEnd;
  }

  /** Replaces a full slab by a spare or a larger one. */
  #nextSlab(bytes: number): void {
    const full = this.#slab;
    this.#seal(full.length === burstBytes ? full : undefined);
    const grown = Math.min(burstBytes, Math.max(full.length * 2, bytes));
    this.#slab = this.#spare.pop() ?? Buffer.allocUnsafeSlow(grown);
    this.#slabStart = 0;
    this.#slabEnd = 0;
  }
}

import { readUint32 } from "@revoada/utils";
import { ProtocolViolationError } from "../errors.ts";
import { prefixBytes, segmentHeadBytes } from "./frame.ts";

/**
 * Receives the body of a frame: a view into the input, or a separate buffer if the frame arrived in pieces.
 *
 * If a {@link FramePlacer} supplied a buffer for the end of the body, `placed` is that buffer and `body` is only the
 * part before it. Returns `done` if the bytes may be overwritten.
 */
export type FrameSink = (body: Uint8Array, placed: Uint8Array | undefined) => "done" | "keeps";

/**
 * Supplies a buffer into which the end of a frame is written as it arrives, or undefined for none.
 *
 * `head` is the start of a body of `bodyBytes`. The buffer must be shorter than the body, by at most the length of
 * `head`.
 */
export type FramePlacer = (head: Uint8Array, bodyBytes: number) => Uint8Array | undefined;

const nowhere: FramePlacer = () => undefined;

/** A fragmented frame up to this size is allocated at once. A larger one grows as its bytes arrive. */
const eagerBytes = 1024 * 1024;

/**
 * Splits a byte stream into frames.
 *
 * Buffers at most one incomplete frame, in at most twice its received bytes plus 1 MiB, whatever length its prefix
 * claims.
 */
export class FrameReader {
  readonly #allocate: (bytes: number) => Uint8Array;
  #maxBytes: number;
  #sink: FrameSink;
  #placer: FramePlacer = nowhere;
  /**
   * The placer's buffer for the incomplete frame, and the bytes before it. Only the first `#filled` bytes are valid.
   */
  #place: { readonly head: Uint8Array; readonly target: Uint8Array } | undefined;
  /** Bytes of the incomplete frame, prefix included; only the first `#filled` are valid. */
  #partial: Uint8Array | undefined;
  #filled = 0;
  /** A buffer that a sink has released, for the next fragmented frame. */
  #spare: Uint8Array | undefined;
  #stopped = false;
  #frames = 0;

  /** `allocate` may return uninitialized memory: only received bytes are passed on. */
  constructor(
    maxBytes: number,
    sink: FrameSink,
    allocate: (bytes: number) => Uint8Array = (bytes) => new Uint8Array(bytes),
  ) {
    this.#allocate = allocate;
    this.#maxBytes = maxBytes;
    this.#sink = sink;
  }

  /** The number of frames delivered so far. */
  get frames(): number {
    return this.#frames;
  }

  /** The received bytes of the incomplete frame; 0 between frames. */
  get partialBytes(): number {
    if (this.#place !== undefined) return prefixBytes + this.#place.head.length + this.#filled;
    return this.#partial === undefined ? 0 : this.#filled;
  }

  /** Switches to another sink and size limit, also for the rest of the current chunk. */
  redirect(maxBytes: number, sink: FrameSink, placer: FramePlacer = nowhere): void {
    this.#maxBytes = maxBytes;
    this.#sink = sink;
    this.#placer = placer;
  }

  /** Drops buffered bytes and ignores further input. */
  stop(): void {
    this.#stopped = true;
    this.#partial = undefined;
    this.#place = undefined;
    this.#spare = undefined;
  }

  /**
   * Delivers each frame that the chunk completes. The result says whether a sink keeps a view into the chunk. Throws
   * `TRANSPORT_PROTOCOL_VIOLATION`.
   */
  push(chunk: Uint8Array): "done" | "keeps" {
    let kept: "done" | "keeps" = "done";
    let offset =
      this.#place !== undefined ? this.#fillPlace(chunk) : this.#partial === undefined ? 0 : this.#resume(chunk);
    while (!this.#stopped && offset < chunk.length) {
      const available = chunk.length - offset;
      const end = available < prefixBytes ? offset + prefixBytes : this.#endOf(chunk, offset);
      if (end > chunk.length) {
        this.#keep(chunk, offset, end - offset);
        break;
      }
      this.#frames += 1;
      if (this.#sink(chunk.subarray(offset + prefixBytes, end), undefined) === "keeps") kept = "keeps";
      offset = end;
    }
    return kept;
  }

  #endOf(chunk: Uint8Array, offset: number): number {
    return offset + prefixBytes + this.#check(readUint32(chunk, offset));
  }

  #check(bytes: number): number {
    if (bytes === 0 || bytes > this.#maxBytes) {
      throw new ProtocolViolationError(`frame of ${bytes} bytes, expected 1 to ${this.#maxBytes}`);
    }
    return bytes;
  }

  #keep(chunk: Uint8Array, offset: number, needed: number): void {
    const rest = chunk.subarray(offset);
    if (rest.length >= prefixBytes + segmentHeadBytes && this.#begin(rest.subarray(prefixBytes), needed - prefixBytes))
      return;
    this.#partial = this.#take(Math.max(rest.length, Math.min(needed, eagerBytes)));
    this.#partial.set(rest);
    this.#filled = rest.length;
  }

  /** Starts a frame in the placer's buffer. Returns false if the placer supplies none. */
  #begin(body: Uint8Array, bodyBytes: number): boolean {
    const target = this.#placer(body, bodyBytes);
    if (target === undefined) return false;
    const fields = bodyBytes - target.length;
    // Copies, because `Buffer.slice` would be a view into a chunk that is about to be freed.
    this.#place = { head: new Uint8Array(body.subarray(0, fields)), target };
    target.set(body.subarray(fields));
    this.#filled = body.length - fields;
    return true;
  }

  /** Continues a placed frame. Returns the number of bytes consumed from `chunk`. */
  #fillPlace(chunk: Uint8Array): number {
    const { head, target } = this.#place as { readonly head: Uint8Array; readonly target: Uint8Array };
    const missing = target.length - this.#filled;
    const taken = Math.min(missing, chunk.length);
    target.set(taken === chunk.length ? chunk : chunk.subarray(0, taken), this.#filled);
    this.#filled += taken;
    if (taken === missing) {
      this.#place = undefined;
      this.#frames += 1;
      this.#sink(head, target);
    }
    return taken;
  }

  /** Continues a fragmented frame. Returns the number of bytes consumed from `chunk`. */
  #resume(chunk: Uint8Array): number {
    let taken = 0;
    if (this.#filled < prefixBytes) {
      taken = Math.min(prefixBytes - this.#filled, chunk.length);
      this.#fill(chunk.subarray(0, taken), prefixBytes);
      if (this.#filled < prefixBytes) return taken;
    }
    const partial = this.#partial as Uint8Array;
    const needed = prefixBytes + this.#check(readUint32(partial, 0));
    const missing = Math.min(needed - this.#filled, chunk.length - taken);
    this.#fill(chunk.subarray(taken, taken + missing), needed);
    if (this.#filled === needed) {
      const whole = this.#partial as Uint8Array;
      this.#partial = undefined;
      this.#frames += 1;
      const verdict = this.#sink(whole.subarray(prefixBytes, needed), undefined);
      if (verdict === "done" && !this.#stopped) this.#spare = whole;
    }
    return taken + missing;
  }

  #take(bytes: number): Uint8Array {
    const spare = this.#spare;
    // A small frame must not keep a large buffer.
    if (spare === undefined || spare.length < bytes || spare.length > bytes * 2) return this.#allocate(bytes);
    this.#spare = undefined;
    return spare;
  }

  #fill(bytes: Uint8Array, needed: number): void {
    let partial = this.#partial as Uint8Array;
    const filled = this.#filled + bytes.length;
    if (filled > partial.length) {
      const grown = this.#take(Math.min(needed, Math.max(eagerBytes, filled * 2)));
      grown.set(partial.subarray(0, this.#filled));
      this.#partial = partial = grown;
    }
    partial.set(bytes, this.#filled);
    this.#filled = filled;
  }
}

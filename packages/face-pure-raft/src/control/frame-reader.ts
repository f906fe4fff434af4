import { ControlProtocolError } from "./errors.ts";

/** Magic and version, sent first by both sides. */
export const preface: Uint8Array = Uint8Array.of(0x52, 0x56, 0x44, 0x43, 1);
const versionAt = preface.length - 1;

/** Largest frame, either way. */
export const maxFrameBytes: number = 16 * 1024 * 1024;
const headBytes = 4;

/** A frame's head: its length in 4 bytes, most significant first. */
export function frameHead(length: number): Uint8Array {
  const head = new Uint8Array(headBytes);
  for (let at = 0; at < headBytes; at++) head[at] = length >>> (24 - 8 * at);
  return head;
}

/**
 * Splits an untrusted byte stream into frames. Allocates only for bytes received, never by a declared length. Throws
 * `CONTROL_PROTOCOL`.
 */
export class FrameReader {
  #pieces: Uint8Array[] = [];
  /** Bytes of the first piece that were consumed. */
  #offset = 0;
  #held = 0;
  #greeted = false;
  /** Length of the frame in progress, once its head is complete. */
  #expected: number | undefined;

  /** True once the other side's preface has come. */
  get greeted(): boolean {
    return this.#greeted;
  }

  /** Yields the frames that these bytes complete. */
  *push(bytes: Uint8Array): Generator<Uint8Array, void, undefined> {
    this.#pieces.push(bytes);
    this.#held += bytes.length;
    if (!this.#greeted) {
      if (this.#held < preface.length) return;
      checkPreface(this.#take(preface.length));
      this.#greeted = true;
    }
    for (;;) {
      if (this.#expected === undefined) {
        if (this.#held < headBytes) return;
        this.#expected = this.#take(headBytes).reduce((length, byte) => length * 256 + byte, 0);
        if (this.#expected > maxFrameBytes) {
          throw new ControlProtocolError(`a frame of ${this.#expected} bytes, at most ${maxFrameBytes}`);
        }
      }
      if (this.#held < this.#expected) return;
      const frame = this.#take(this.#expected);
      this.#expected = undefined;
      yield frame;
    }
  }

  #take(length: number): Uint8Array {
    let first = this.#pieces[0] ?? new Uint8Array(0);
    if (this.#pieces.length > 1) {
      const { buffer, byteOffset } = Buffer.concat(this.#pieces.with(0, first.subarray(this.#offset)));
      first = new Uint8Array(buffer, byteOffset, this.#held);
      this.#pieces = [first];
      this.#offset = 0;
    }
    const taken = first.subarray(this.#offset, this.#offset + length);
    this.#held -= length;
    this.#offset += length;
    if (this.#held === 0) {
      this.#pieces = [];
      this.#offset = 0;
    }
    return taken;
  }
}

function checkPreface(found: Uint8Array): void {
  if (found.subarray(0, versionAt).some((byte, index) => byte !== preface[index])) {
    throw new ControlProtocolError("invalid preface");
  }
  if (found[versionAt] !== preface[versionAt]) {
    throw new ControlProtocolError(`it speaks version ${found[versionAt]}, this program version ${preface[versionAt]}`);
  }
}

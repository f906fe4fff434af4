import { readUint32, viewBytes } from "@revoada/utils";
import { ControlProtocolError } from "./errors.ts";

/** Magic and version, sent first by both sides. */
export const preface: Uint8Array = Uint8Array.of(0x52, 0x56, 0x44, 0x43, 1);
const versionAt = preface.length - 1;

/** Largest frame, either way. */
export const maxFrameBytes: number = 16 * 1024 * 1024;
const headBytes = 4;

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
        this.#expected = this.#takeLength();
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

  #takeLength(): number {
    const length = readUint32(this.#contiguous(), this.#offset);
    this.#consume(headBytes);
    return length;
  }

  #take(length: number): Uint8Array {
    const taken = this.#contiguous().subarray(this.#offset, this.#offset + length);
    this.#consume(length);
    return taken;
  }

  /** Joins the pieces into one. */
  #contiguous(): Uint8Array {
    const first = this.#pieces[0] ?? new Uint8Array(0);
    if (this.#pieces.length <= 1) return first;
    const joined = viewBytes(Buffer.concat(this.#pieces.with(0, first.subarray(this.#offset))), 0);
    this.#pieces = [joined];
    this.#offset = 0;
    return joined;
  }

  #consume(length: number): void {
    this.#held -= length;
    this.#offset += length;
    if (this.#held > 0) return;
    this.#pieces = [];
    this.#offset = 0;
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

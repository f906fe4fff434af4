import { readCounter, readUint32 } from "@revoada/utils";
import { RaftBadCommandError } from "../../errors.ts";

/** Bytes of a counter. */
export const counterBytes = 8;

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Reads fields of untrusted bytes from front to back. Throws `RAFT_BAD_COMMAND`. */
export class ByteReader {
  readonly #bytes: Uint8Array;
  readonly #what: string;
  #at = 0;

  constructor(bytes: Uint8Array, what: string) {
    this.#bytes = bytes;
    this.#what = what;
  }

  #advance(length: number): number {
    const at = this.#at;
    if (at + length > this.#bytes.length)
      throw new RaftBadCommandError(`${this.#what} of ${this.#bytes.length} bytes ends early`);
    this.#at += length;
    return at;
  }

  byte(): number {
    return this.#bytes[this.#advance(1)] as number;
  }

  uint32(): number {
    return readUint32(this.#bytes, this.#advance(4));
  }

  counter(): number {
    const value = readCounter(this.#bytes, this.#advance(counterBytes));
    if (value === undefined) throw new RaftBadCommandError(`${this.#what} holds a counter beyond 2^53`);
    return value;
  }

  take(length: number): Uint8Array {
    const at = this.#advance(length);
    return this.#bytes.subarray(at, at + length);
  }

  rest(): Uint8Array {
    return this.take(this.#bytes.length - this.#at);
  }

  finish(): void {
    if (this.#at !== this.#bytes.length)
      throw new RaftBadCommandError(`${this.#what} has ${this.#bytes.length - this.#at} bytes too many`);
  }
}

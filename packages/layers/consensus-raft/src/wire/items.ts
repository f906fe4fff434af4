/*
 * The CBOR subset of Raft messages: lists of counters, booleans, ASCII text and bytes, with the same encoding as cbor-x. Every commit and read sends
 * and receives several messages, and this builds no intermediate values.
 */
import { CborReader } from "@revoada/fabric/cbor";
import { cborMajor, cborSimple } from "@revoada/fabric/internal";
import { RaftBadFrameError } from "../errors.ts";

const fault = (reason: string, { offset }: CborReader): Error => new RaftBadFrameError(`${reason} at byte ${offset}`);

/** Reads untrusted items in order. Throws `RAFT_BAD_FRAME` if the next one has another type. */
export class ItemReader {
  readonly #from: CborReader;

  constructor(bytes: Uint8Array) {
    this.#from = new CborReader(bytes, fault);
  }

  /** Returns the number of items that follow. */
  list(): number {
    return this.#head(cborMajor.array, "expected a list");
  }

  /** Counters of more than 32 bits are floats. */
  counter(): number {
    const from = this.#from;
    if (from.bytes[from.offset] !== cborSimple.float64) return this.#head(cborMajor.unsigned, "expected a counter");
    const value = from.float(from.byte());
    return Number.isSafeInteger(value) && value > 0 ? value : from.fail("expected a counter");
  }

  boolean(): boolean {
    const initial = this.#from.byte();
    if (initial !== cborSimple.true && initial !== cborSimple.false) this.#from.fail("expected a boolean");
    return initial === cborSimple.true;
  }

  oneOf<T>(choices: readonly T[]): T {
    return choices[this.counter()] ?? this.#from.fail("expected a known choice");
  }

  text(): string {
    return this.#from.text(this.#head(cborMajor.text, "expected text"));
  }

  /** Returns a view. */
  bytes(): Uint8Array {
    return this.#from.view(this.#head(cborMajor.bytes, "expected bytes"));
  }

  /** Reads bytes and returns whether they equal `expected`. */
  matches(expected: Uint8Array): boolean {
    return this.#from.matches(this.#head(cborMajor.bytes, "expected bytes"), expected);
  }

  finish(): void {
    this.#from.finish();
  }

  #head(major: number, mismatch: string): number {
    const initial = this.#from.byte();
    return initial >> 5 === major && (initial & 31) <= 26 ? this.#from.argument(initial) : this.#from.fail(mismatch);
  }
}

// This entry point does not load the native addon, which only speeds up long strings.
import { Encoder } from "cbor-x/encode";
import { RaftBadFrameError } from "../errors.ts";

/** The version that every frame begins with. */
export const frameVersion = 1;

/** The most bytes of a group id. */
export const maxGroupBytes = 32;

const cbor = new Encoder({ useRecords: false, variableMapSize: true, tagUint8Array: false });

export function encodeFrameValue(value: readonly unknown[]): Uint8Array {
  return cbor.encode(value);
}

/** Reads the elements of an untrusted array one by one, each with its check. Errors are `RAFT_BAD_FRAME`. */
export class TupleReader {
  readonly #values: readonly unknown[];
  readonly #what: string;
  #at = 0;

  constructor(value: unknown, what: string) {
    if (!Array.isArray(value)) throw new RaftBadFrameError(`${what} is not an array`);
    this.#values = value as readonly unknown[];
    this.#what = what;
  }

  #next(expected: string, fits: (value: unknown) => boolean): unknown {
    const value = this.#values[this.#at];
    if (!fits(value)) throw new RaftBadFrameError(`${this.#what}: element ${this.#at} is not ${expected}`);
    this.#at += 1;
    return value;
  }

  counter(): number {
    return this.#next(
      "a counter",
      (value) => typeof value === "number" && Number.isSafeInteger(value) && value >= 0,
    ) as number;
  }

  boolean(): boolean {
    return this.#next("a boolean", (value) => typeof value === "boolean") as boolean;
  }

  text(maxLength: number): string {
    return this.#next("a text", (value) => typeof value === "string" && value.length <= maxLength) as string;
  }

  bytes(maxLength: number = Infinity): Uint8Array {
    return this.#next("bytes", (value) => value instanceof Uint8Array && value.length <= maxLength) as Uint8Array;
  }

  list(maxLength: number): readonly unknown[] {
    return this.#next("a list", (value) => Array.isArray(value) && value.length <= maxLength) as readonly unknown[];
  }

  oneOf<T>(choices: readonly T[]): T {
    return choices[
      this.#next("a known choice", (value) => typeof value === "number" && choices[value] !== undefined) as number
    ] as T;
  }

  get isFinished(): boolean {
    return this.#at === this.#values.length;
  }

  finish(): void {
    if (!this.isFinished)
      throw new RaftBadFrameError(`${this.#what} has ${this.#values.length} elements, not ${this.#at}`);
  }
}

/** A frame of another group or version. It is dropped and counted. */
export class ForeignFrameError extends RaftBadFrameError {
  readonly reason: "version" | "group";

  constructor(reason: "version" | "group", what: string) {
    super(what);
    this.reason = reason;
  }
}

/** Throws for a frame of another version. */
export function checkVersion(version: number, what: string): void {
  if (version !== frameVersion)
    throw new ForeignFrameError("version", `${what} of version ${version}, this is ${frameVersion}`);
}

/** Opens a frame: checks version and group and returns a reader of what follows. Throws `RAFT_BAD_FRAME`. */
export function openFrame(bytes: Uint8Array, groupId: Uint8Array, what: string): TupleReader {
  let value: unknown;
  try {
    value = cbor.decode(bytes);
  } catch {
    throw new RaftBadFrameError(`${what} is not CBOR`);
  }
  const reader = new TupleReader(value, what);
  checkVersion(reader.counter(), what);
  const group = reader.bytes(maxGroupBytes);
  if (Buffer.compare(group, groupId) !== 0) throw new ForeignFrameError("group", `${what} of another group`);
  return reader;
}

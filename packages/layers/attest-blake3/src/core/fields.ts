import { describeValue } from "@revoada/fabric/internal";
import { NotCanonicalError, UnknownVersionError } from "../errors.ts";
import type { CanonicalValue } from "./canonical-value.ts";
import { type CanonicalLimits, copyBytes, decodeViews } from "./canonical.ts";
import { hexOf } from "./hash.ts";

const encoder = new TextEncoder();
// One line for people and terminals: no control characters, no line or paragraph separators.
const controlCharacters = /[\p{Cc}\u2028\u2029]/u;

/** True if a text has at most this many bytes in UTF-8. Each UTF-16 unit has at most three. */
function fitsInto(text: string, maxBytes: number): boolean {
  return text.length * 3 <= maxBytes || encoder.encode(text).length <= maxBytes;
}

/** The tag that starts a record, for domain separation. */
export type RecordKind =
  | "genesis"
  | "command"
  | "block"
  | "seal"
  | "seal-statement"
  | "token"
  | "token-proof"
  | "succession"
  | "approval"
  | "cosign-statement"
  | "cosignature"
  | "state"
  | "checkpoint"
  | "hop"
  | "proof"
  | "export"
  | "export-statement";

/** The domain separation string of a kind of record; it ends with the version. */
export function domainOf(kind: RecordKind): string {
  return `revoada/${kind}/1`;
}

/** Opens the bytes of a record: a canonical list whose first item is its domain. */
export function openRecord(bytes: Uint8Array, kind: RecordKind, limits: CanonicalLimits): FieldList {
  const value = decodeViews(bytes, limits);
  const domain: unknown = Array.isArray(value) ? (value as readonly unknown[])[0] : undefined;
  if (!Array.isArray(value) || typeof domain !== "string") throw new NotCanonicalError(`the bytes are not a ${kind}`);
  if (domain !== domainOf(kind)) {
    const prefix = `revoada/${kind}/`;
    if (domain.startsWith(prefix) && /^[1-9][0-9]{0,8}$/.test(domain.slice(prefix.length))) {
      throw new UnknownVersionError(
        `a ${kind} of version ${domain.slice(prefix.length)}, this program knows version 1`,
      );
    }
    throw new NotCanonicalError(`expected a ${kind}, got ${describeValue(domain)}`);
  }
  return new FieldList((value as readonly CanonicalValue[]).slice(1), kind);
}

/** Reads and validates the items of a decoded list in order. Rejects missing and extra items. */
export class FieldList {
  readonly #items: readonly CanonicalValue[];
  readonly #what: string;
  #next = 0;

  constructor(value: CanonicalValue, what: string) {
    if (!Array.isArray(value)) throw new NotCanonicalError(`${what}: expected a list, got ${describeValue(value)}`);
    this.#items = value as readonly CanonicalValue[];
    this.#what = what;
  }

  #take(name: string, expected: string, fits: (value: CanonicalValue) => boolean): CanonicalValue {
    const value = this.#items[this.#next];
    if (value === undefined || !fits(value)) this.#refuse(name, expected);
    this.#next += 1;
    return value;
  }

  #refuse(name: string, expected: string): never {
    const value = this.#items[this.#next];
    throw new NotCanonicalError(`${this.#what}.${name}: expected ${expected}, got ${describeValue(value)}`);
  }

  /** An integer from `least` to 2^53 - 1. */
  counter(name: string, least = 0): number {
    const fits = (value: CanonicalValue): boolean =>
      typeof value === "number" && Number.isSafeInteger(value) && value >= least;
    return this.#take(name, `an integer from ${least}`, fits) as number;
  }

  bytes(name: string, length: { readonly least: number; readonly most: number }): Uint8Array {
    // Copy, so that the result neither aliases nor retains the input buffer.
    return copyBytes(this.view(name, length));
  }

  /** Like {@link FieldList.bytes}, but returns a view. The caller must not retain it. */
  view(name: string, length: { readonly least: number; readonly most: number }): Uint8Array {
    const value = this.#items[this.#next];
    if (!(value instanceof Uint8Array) || value.length < length.least || value.length > length.most)
      this.#refuse(name, `${length.least} to ${length.most} bytes`);
    this.#next += 1;
    return value;
  }

  optionalBytes(name: string, length: { readonly least: number; readonly most: number }): Uint8Array | undefined {
    return this.#skipNull() ? undefined : this.bytes(name, length);
  }

  optionalView(name: string, length: { readonly least: number; readonly most: number }): Uint8Array | undefined {
    return this.#skipNull() ? undefined : this.view(name, length);
  }

  /** An id of `length` bytes, in hex. */
  id<T extends string>(name: string, length: number): T {
    return hexOf(this.view(name, { least: length, most: length })) as string as T;
  }

  optionalId<T extends string>(name: string, length: number): T | undefined {
    return this.#skipNull() ? undefined : this.id<T>(name, length);
  }

  /** One line of text of at most `maxBytes` in UTF-8. */
  text(name: string, maxBytes: number): string {
    const fits = (value: CanonicalValue): boolean =>
      typeof value === "string" && !controlCharacters.test(value) && fitsInto(value, maxBytes);
    return this.#take(name, `one line of at most ${maxBytes} bytes`, fits) as string;
  }

  oneOf<T extends string>(name: string, choices: readonly T[]): T {
    const fits = (value: CanonicalValue): boolean => (choices as readonly CanonicalValue[]).includes(value);
    return this.#take(name, `one of ${choices.join(", ")}`, fits) as T;
  }

  optionalOneOf<T extends string>(name: string, choices: readonly T[]): T | undefined {
    return this.#skipNull() ? undefined : this.oneOf(name, choices);
  }

  list(name: string, count: { readonly least: number; readonly most: number }): readonly CanonicalValue[] {
    const fits = (value: CanonicalValue): boolean =>
      Array.isArray(value) && value.length >= count.least && value.length <= count.most;
    return this.#take(name, `a list of ${count.least} to ${count.most}`, fits) as readonly CanonicalValue[];
  }

  optionalList(
    name: string,
    count: { readonly least: number; readonly most: number },
  ): readonly CanonicalValue[] | undefined {
    return this.#skipNull() ? undefined : this.list(name, count);
  }

  /** True if items are left, for optional fields at the end of a record. */
  hasMore(): boolean {
    return this.#next < this.#items.length;
  }

  /** Refuses surplus items. */
  finish(): void {
    const extra = this.#items.length - this.#next;
    if (extra > 0) throw new NotCanonicalError(`${this.#what}: ${extra} fields too many`);
  }

  #skipNull(): boolean {
    if (this.#items[this.#next] !== null) return false;
    this.#next += 1;
    return true;
  }
}

/** A list of different ids, checked. */
export function idList<T extends string>(
  values: readonly CanonicalValue[],
  length: number,
  what: string,
): readonly T[] {
  const fields = new FieldList(values, what);
  const ids = values.map((_, index) => fields.id<T>(String(index), length));
  if (new Set(ids).size !== ids.length) throw new NotCanonicalError(`${what}: one id stands twice`);
  return ids;
}

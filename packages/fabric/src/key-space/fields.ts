/* Readers of the fields of untrusted messages. They throw `FABRIC_INVALID_VALUE`. */
import { InvalidValueError } from "../errors.ts";

export function listOf(value: unknown, name: string): readonly unknown[] {
  if (Array.isArray(value)) return value;
  throw new InvalidValueError(name, value, "a list");
}

export function bytesOf(value: unknown, name: string): Uint8Array {
  if (value instanceof Uint8Array) return value;
  throw new InvalidValueError(name, value, "bytes");
}

export function counterOf(value: unknown, name: string): number {
  if (typeof value === "number" && Number.isSafeInteger(value) && value >= 0) return value;
  throw new InvalidValueError(name, value, "an integer from 0 to 2^53 - 1");
}

/** CBOR has one kind of integer, so a small `bigint` arrives as a number. */
export function int64Of(value: unknown, name: string): bigint {
  if (Number.isSafeInteger(value)) return BigInt(value as number);
  if (typeof value === "bigint" && BigInt.asIntN(64, value) === value) return value;
  throw new InvalidValueError(name, value, "a signed 64-bit integer");
}

/** The name that `value` is the index of. */
export function nameOf<Name extends string>(names: readonly Name[], value: unknown, name: string): Name {
  const found = typeof value === "number" ? names[value] : undefined;
  if (found !== undefined) return found;
  throw new InvalidValueError(name, value, `one of ${names.join(", ")}`);
}

export function optional<T>(read: (value: unknown, name: string) => T, value: unknown, name: string): T | undefined {
  return value === null ? undefined : read(value, name);
}

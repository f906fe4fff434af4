import type { PlainValue } from "@revoada/fabric";
import { describeValue } from "@revoada/fabric/internal";

/** Largest text or sequence of envelopes that is decoded. */
export const maxDocumentBytes: number = 12 * 1024 * 1024;
/** Deepest nesting of lists and maps. */
export const maxDepth = 64;
/** Most resources in one body. */
export const maxDocuments = 10_000;

const minInt64 = -(2n ** 63n);
const maxInt64 = 2n ** 63n - 1n;
const maxUint64 = 2n ** 64n - 1n;

/** Returns why a string is invalid in a document, or undefined. */
export function textFault(text: string): string | undefined {
  return text.isWellFormed() ? undefined : `${describeValue(text)} holds half of a surrogate pair`;
}

/**
 * A whole number as documents hold it: a `number` up to 2^53 - 1, a `bigint` up to the limits of an int64, and beyond them the nearest double, as in Kubernetes.
 * Undefined if it takes more than 64 bits.
 */
export function integerOf(value: bigint): number | bigint | undefined {
  const near = Number(value);
  if (Number.isSafeInteger(near)) return near;
  if (value >= minInt64 && value <= maxInt64) return value;
  return value > 0n && value <= maxUint64 ? near : undefined;
}

/** A double as documents hold it, so that it is the same value after it was written and read again. */
export function doubleOf(value: number): number | bigint {
  // Minus zero comes back from JSON and YAML as zero.
  if (!Number.isInteger(value) || Number.isSafeInteger(value)) return value + 0;
  // From 1e21 on a double is written with an exponent.
  return Math.abs(value) < 1e21 ? (integerOf(BigInt(String(value))) ?? value) : value;
}

/** The value of a JSON number that a double can hold. */
export function numberOfLiteral(digits: string): number | bigint {
  const value = Number(digits);
  if (Number.isSafeInteger(value)) return doubleOf(value);
  // Longer ones take more than 64 bits.
  const integer = /^-?[0-9]{1,20}$/.test(digits) ? integerOf(BigInt(digits)) : undefined;
  return integer ?? doubleOf(value);
}

/** Sets an own field, whatever its name: an assignment to `__proto__` would change the prototype. */
export function setField(target: Record<string, PlainValue>, key: string, value: PlainValue): void {
  if (key !== "__proto__") target[key] = value;
  else Object.defineProperty(target, key, { value, configurable: true, enumerable: true, writable: true });
}

/** A value that was refused, and why; adapters add source and position. */
export class PlainFault extends Error {}

/** Throws {@link PlainFault} for more resources than one body may have. */
export function checkCount(documents: readonly unknown[]): void {
  if (documents.length > maxDocuments) throw new PlainFault(`more than ${maxDocuments} resources`);
}

/** The types that a format supports beyond JSON's. */
export interface PlainOptions {
  readonly bytes: boolean;
}

/** A copy of an unknown value as a plain one: bounded depth, no prototypes, no numbers that a format would change. */
export function toPlain(value: unknown, options: PlainOptions, depth = 0): PlainValue {
  if (value === null || typeof value === "boolean") return value;
  if (typeof value === "string") return checked(value, textFault(value));
  if (typeof value === "number") return plainDouble(value);
  if (typeof value === "bigint") return plainInteger(value);
  if (value instanceof Uint8Array) {
    return checked(new Uint8Array(value), options.bytes ? undefined : "bytes have no form in this format");
  }
  if (typeof value !== "object") throw new PlainFault(`${describeValue(value)} is not plain data`);
  if (depth >= maxDepth) throw new PlainFault(`more than ${maxDepth} levels`);
  if (Array.isArray(value)) return value.map((item) => toPlain(item, options, depth + 1));
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype !== null && prototype !== Object.prototype)
    throw new PlainFault("an instance of a class is not plain data");
  const plain: Record<string, PlainValue> = {};
  for (const [key, item] of Object.entries(value)) {
    setField(plain, checked(key, textFault(key)), toPlain(item, options, depth + 1));
  }
  return plain;
}

function plainDouble(value: number): number | bigint {
  if (Number.isFinite(value)) return doubleOf(value);
  throw new PlainFault(`${value} has no form in JSON`);
}

function plainInteger(value: bigint): number | bigint {
  const integer = integerOf(value);
  if (integer === undefined) throw new PlainFault(`${value} takes more than 64 bits`);
  return integer;
}

function checked<T>(value: T, fault: string | undefined): T {
  if (fault !== undefined) throw new PlainFault(fault);
  return value;
}

/** True for a JSON object. */
export function isPlainObject(value: PlainValue | undefined): value is Readonly<Record<string, PlainValue>> {
  return typeof value === "object" && value !== null && !Array.isArray(value) && !(value instanceof Uint8Array);
}

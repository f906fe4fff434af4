import type { PlainValue } from "@revoada/fabric";
import { integerOf, isPlainObject, maxDocumentBytes } from "../plain.ts";
import { HclValueError } from "./errors.ts";

/** An HCL object or map. */
export type HclObject = Readonly<Record<string, PlainValue>>;

/** Sets are sorted lists without duplicates. They differ from lists only in their iteration keys. */
const sets = new WeakSet<readonly PlainValue[]>();

export function isList(value: PlainValue | undefined): value is readonly PlainValue[] {
  return Array.isArray(value);
}

export function isNumeric(value: PlainValue | undefined): value is number | bigint {
  return typeof value === "number" || typeof value === "bigint";
}

/** Converts a string, number or bool to a string. Like all conversions, it throws an {@link HclValueError}. */
export function asString(value: PlainValue | undefined): string {
  if (value === undefined || typeof value === "object") throw mismatch("string", value);
  if (typeof value !== "number" || !String(value).includes("e")) return String(value);
  return value.toLocaleString("en", { useGrouping: false, maximumSignificantDigits: 21 });
}

/** Converts to a number, or to a `bigint` for 64-bit integers that a number cannot hold. */
export function asNumeric(value: PlainValue | undefined): number | bigint {
  if (isNumeric(value)) return value;
  if (typeof value !== "string") throw mismatch("number", value);
  if (/^[+-]?\d{1,20}$/.test(value)) return integerOf(BigInt(value)) ?? Number(value);
  if (/^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i.test(value)) return finite(Number(value));
  throw new HclValueError("a number is required");
}

export function asNumber(value: PlainValue | undefined): number {
  return Number(asNumeric(value));
}

/** Converts to a whole number. */
export function asInteger(value: PlainValue | undefined): number {
  const number = asNumber(value);
  if (!Number.isInteger(number)) throw new HclValueError("value must be a whole number");
  return number;
}

/** Converts a bool, or one of the strings "true", "false", "1" and "0". */
export function asBool(value: PlainValue | undefined): boolean {
  if (value === true || value === "true" || value === "1") return true;
  if (value === false || value === "false" || value === "0") return false;
  throw typeof value === "string" ? new HclValueError("a bool is required") : mismatch("bool", value);
}

/** Checks that the value is a list, tuple or set. */
export function asList(value: PlainValue | undefined): readonly PlainValue[] {
  if (!isList(value)) throw mismatch("list", value);
  return value;
}

/** Checks that the value is a map or an object. */
export function asObject(value: PlainValue | undefined): HclObject {
  if (!isPlainObject(value)) throw mismatch("map", value);
  return value;
}

function mismatch(type: string, value: PlainValue | undefined): HclValueError {
  return new HclValueError(value === null ? "null value is not allowed" : `${type} required`);
}

export function finite(value: number): number {
  if (!Number.isFinite(value)) throw new HclValueError("the result is not a finite number");
  return value + 0;
}

/** Called before building a result that can be much larger than its inputs. */
export function checkResultSize(size: number): void {
  if (size > maxDocumentBytes) throw new HclValueError(`the result is larger than ${maxDocumentBytes} bytes`);
}

export function fieldOf(object: HclObject, key: string): PlainValue | undefined {
  return Object.hasOwn(object, key) ? object[key] : undefined;
}

export function sortedEntries(object: HclObject): [string, PlainValue][] {
  return Object.entries(object).sort(([a], [b]) => (a < b ? -1 : 1));
}

/** The keys and values that `for` visits, in order. */
export function elementsOf(collection: PlainValue): readonly (readonly [PlainValue, PlainValue])[] {
  if (isList(collection)) return collection.map((item, index) => [sets.has(collection) ? item : index, item]);
  if (isPlainObject(collection)) return sortedEntries(collection);
  throw mismatch("list, set or map", collection);
}

/** JSON with sorted keys: equal values have equal text. */
export function canonicalJson(value: PlainValue): string {
  if (isList(value)) return `[${value.map(canonicalJson).join(",")}]`;
  if (!isPlainObject(value)) return isNumeric(value) ? asString(value) : JSON.stringify(value);
  return `{${sortedEntries(value)
    .map(([key, item]) => `${JSON.stringify(key)}:${canonicalJson(item)}`)
    .join(",")}}`;
}

/** HCL's type unification for primitives: next to a string, numbers and bools become strings. */
export function unify(items: readonly PlainValue[]): readonly PlainValue[] {
  if (!items.some((item) => typeof item === "string")) return items;
  return items.map((item) => (typeof item === "object" ? item : asString(item)));
}

export function distinct(items: readonly PlainValue[]): PlainValue[] {
  return [...new Map(unify(items).map((item) => [canonicalJson(item), item])).values()];
}

export function setOf(items: readonly PlainValue[]): readonly PlainValue[] {
  const set = distinct(items)
    .map((item) => ({ item, order: typeof item === "object" ? canonicalJson(item) : item }))
    .sort((a, b) => (a.order < b.order ? -1 : 1))
    .map(({ item }) => item);
  sets.add(set);
  return set;
}

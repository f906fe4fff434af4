// Makes plain data fit to be shared. In each function, `like` is a value that is shared already, and probably has equal parts.
import { cborKeys } from "@revoada/fabric/internal";

type Fields = Record<string, unknown>;

/** Upper estimates of what V8 needs for a map or list, and for each of its items. */
const containerBytes = 64;
const itemBytes = 48;
/** V8 turns a map that gets more keys one by one into a hash table. A copy of it is smaller, and faster to read. */
const maxFastKeys = 16;

function isContainer(value: unknown): value is Fields {
  return typeof value === "object" && value !== null;
}

function partOf(like: unknown, key: string): unknown {
  return isContainer(like) && Object.hasOwn(like, key) ? like[key] : undefined;
}

function itemsOf(like: unknown): readonly unknown[] {
  return Array.isArray(like) ? like : [];
}

/**
 * Estimates the heap of a value. Infinite if it cannot be shared: bytes cannot be frozen, `__proto__` cannot be assigned, and the encoding may merge
 * keys that are not valid Unicode.
 */
export function sharedBytesOf(value: unknown): number {
  if (typeof value === "string") return 2 * value.length;
  if (!isContainer(value)) return 0;
  if (value instanceof Uint8Array) return Infinity;
  let bytes = containerBytes;
  if (Array.isArray(value)) {
    for (let index = 0; index < value.length; index++) bytes += itemBytes + sharedBytesOf(value[index]);
    return bytes;
  }
  for (const key in value) {
    if (key === "__proto__" || !key.isWellFormed()) return Infinity;
    bytes += itemBytes + key.length + sharedBytesOf(value[key]);
  }
  return bytes;
}

/** Copies a text. V8 may store it as a slice, which would keep the whole request alive that it was parsed from. */
export function detached(text: string): string {
  return ` ${text}`.slice(1);
}

/** What decoding the CBOR of a value would return, with the same order of keys. It has no part in common with `value`, except those of `like`. */
export function asDecoded(value: unknown, like: unknown): unknown {
  // Adding 0 turns -0 into 0.
  if (typeof value === "number") return value + 0;
  if (value === like) return like;
  if (typeof value === "string") return detached(value.toWellFormed());
  if (typeof value === "bigint") return Number.isSafeInteger(Number(value)) ? Number(value) : value;
  if (!isContainer(value)) return value;
  if (Array.isArray(value)) {
    const others = itemsOf(like);
    return value.map((item, index) => asDecoded(item, others[index]));
  }
  const fields: Fields = {};
  for (const key of cborKeys(value)) fields[key] = asDecoded(value[key], partOf(like, key));
  return fields;
}

/** Freezes a value that nobody else holds. Parts that equal those of `like` are replaced by them, so that they take memory once. */
export function frozen(value: unknown, like: unknown): unknown {
  if (Object.is(value, like)) return like;
  if (!isContainer(value)) return value;
  return Array.isArray(value) ? frozenList(value, like) : frozenMap(value, like);
}

function frozenList(items: unknown[], like: unknown): unknown {
  const others = itemsOf(like);
  let isEqual = others === like && others.length === items.length;
  for (let index = 0; index < items.length; index++) {
    items[index] = frozen(items[index], others[index]);
    isEqual &&= Object.is(items[index], others[index]);
  }
  return isEqual ? like : Object.freeze(items);
}

function frozenMap(fields: Fields, like: unknown): unknown {
  const keys = Object.keys(fields);
  const otherKeys = isContainer(like) && !Array.isArray(like) ? Object.keys(like) : undefined;
  let isEqual = otherKeys?.length === keys.length;
  for (let index = 0; index < keys.length; index++) {
    const key = keys[index] as string;
    const other = partOf(like, key);
    const item = frozen(fields[key], other);
    if (isContainer(item)) fields[key] = item;
    isEqual &&= key === otherKeys?.[index] && Object.is(item, other);
  }
  if (isEqual) return like;
  return Object.freeze(keys.length > maxFastKeys ? { ...fields } : fields);
}

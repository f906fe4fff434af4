import { InvalidValueError } from "@revoada/fabric";
import { decodeCbor } from "@revoada/fabric/internal";

export { encodeCbor as encodeCanonical } from "@revoada/fabric/internal";

/** Decodes exactly one value. Returns undefined for malformed bytes. */
export function decodeCanonical(bytes: Uint8Array, decode: typeof decodeCbor = decodeCbor): unknown {
  try {
    return decode(bytes);
  } catch (error) {
    if (error instanceof InvalidValueError) return undefined;
    throw error;
  }
}

export function isCounter(value: unknown): value is number {
  return typeof value === "number" && Number.isSafeInteger(value) && value >= 0;
}

export function isBytes(value: unknown): value is Uint8Array {
  return value instanceof Uint8Array;
}

/** Returns undefined if any item is malformed. */
export function decodeList<T>(value: unknown, decodeItem: (item: unknown) => T | undefined): readonly T[] | undefined {
  if (!Array.isArray(value)) return undefined;
  const items = (value as unknown[]).map(decodeItem);
  return items.includes(undefined) ? undefined : (items as T[]);
}

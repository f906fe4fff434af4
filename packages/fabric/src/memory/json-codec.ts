import type { ObjectCodec } from "../objects/object-catalog.ts";
import type { ObjectValue } from "../seams/objects.ts";
import { isRecord } from "../util/values.ts";

/** The only key of a map that stands for a `bigint`. As in a node's catalog, one stays apart from a double with the same digits. */
const bigintKey = "$revoada.bigint";

function stringify(value: ObjectValue): string {
  try {
    return JSON.stringify(value);
  } catch {
    return JSON.stringify(value, (_, item: unknown) =>
      typeof item === "bigint" ? { [bigintKey]: String(item) } : item,
    );
  }
}

function reviveBigint(_key: string, value: unknown): unknown {
  const digits = isRecord(value) ? value[bigintKey] : undefined;
  return typeof digits === "string" ? BigInt(digits) : value;
}

/** Keeps objects as JSON, for tests over {@link memoryCatalog}. The order of keys is kept, so that equal objects can have other bytes. */
export function jsonObjectCodec(): ObjectCodec {
  return {
    encode: (value) => new TextEncoder().encode(stringify(value)),
    decode(bytes) {
      const text = new TextDecoder().decode(bytes);
      return JSON.parse(text, text.includes(bigintKey) ? reviveBigint : undefined) as ObjectValue;
    },
  };
}

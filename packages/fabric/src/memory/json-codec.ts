import type { ObjectCodec } from "../objects/object-catalog.ts";
import type { ObjectValue } from "../seams/objects.ts";

/** Keeps objects as JSON, for tests over {@link memoryCatalog}. The order of keys is kept, so that equal objects can have other bytes. */
export function jsonObjectCodec(): ObjectCodec {
  return {
    encode: (value) => new TextEncoder().encode(JSON.stringify(value)),
    decode: (bytes) => JSON.parse(new TextDecoder().decode(bytes)) as ObjectValue,
  };
}

import type { FormatRegistry } from "@revoada/fabric";
import { parseObjectValue } from "@revoada/fabric/internal";
import type { ObjectCodec } from "@revoada/fabric/objects";
import { decodeStored, encodeStored, storedMayHaveField, storedValue } from "./stored.ts";

/** The encoding of `revoada apply`, shared by all faces. */
export function storedObjectCodec(formats: FormatRegistry): ObjectCodec {
  return {
    encode: (value, ref) => encodeStored("json", { ref, value }),
    decode: (bytes, ref) => parseObjectValue(storedValue(formats, ref, decodeStored(bytes, ref)), "object"),
    mayHaveField: storedMayHaveField,
  };
}

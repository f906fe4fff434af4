import { parseObjectValue, type FormatRegistry, type ObjectCodec } from "@revoada/fabric";
import { decodeStored, encodeStored, storedMayHaveField, storedValue } from "./stored.ts";

/** The encoding of `revoada apply`, shared by all faces. */
export function storedObjectCodec(formats: FormatRegistry): ObjectCodec {
  return {
    encode: (value, ref) => encodeStored("json", { ref, value }),
    decode: (bytes, ref) => parseObjectValue(storedValue(formats, ref, decodeStored(bytes, ref)), "object"),
    mayHaveField: storedMayHaveField,
  };
}

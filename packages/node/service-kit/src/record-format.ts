/** How a record's value and its version become bytes. */
import { FabricError } from "@revoada/fabric";
import { isRecord } from "@revoada/utils";
import { type Codec, jsonCodec } from "./codec.ts";

/** The layout of a stored record. */
export interface RecordFormat {
  encode(value: unknown, version: number): Uint8Array;
  decode(bytes: Uint8Array): { readonly value: unknown; readonly version: number };
}

function decodeVersioned(bytes: Uint8Array): { readonly version: number; readonly [field: string]: unknown } {
  const decoded = jsonCodec.decode(bytes);
  if (isRecord(decoded) && typeof decoded["version"] === "number") return decoded as { version: number };
  throw new FabricError("FABRIC_INVALID_VALUE", "expected a stored record with a version");
}

/** `{"version":1,"value":…}`, the default. */
export const wrappedFormat: RecordFormat = {
  encode: (value, version) => jsonCodec.encode({ version, value }),
  decode(bytes) {
    const { version, value } = decodeVersioned(bytes);
    return { version, value };
  },
};

/** `{"version":1,…}` with the fields of the value. */
export const flatFormat: RecordFormat = {
  encode: (value, version) => jsonCodec.encode({ version, ...(value as object) }),
  decode(bytes) {
    const { version, ...value } = decodeVersioned(bytes);
    return { version, value };
  },
};

/** The value alone, which always counts as version 1. */
export function bareFormat(codec: Codec = jsonCodec): RecordFormat {
  return { encode: (value) => codec.encode(value), decode: (bytes) => ({ version: 1, value: codec.decode(bytes) }) };
}

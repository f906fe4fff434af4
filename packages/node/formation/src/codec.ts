import { InvalidValueError } from "@revoada/fabric";
import { decodeCbor } from "@revoada/fabric/internal";
import { FieldReader } from "@revoada/utils";

export { encodeCbor as encodeCanonical } from "@revoada/fabric/internal";

/** Decodes untrusted CBOR. Throws `FABRIC_INVALID_VALUE`, naming `path`. */
export function decodeCanonical(bytes: Uint8Array, path: string): unknown {
  try {
    return decodeCbor(bytes);
  } catch (error) {
    if (!(error instanceof InvalidValueError)) throw error;
    throw new InvalidValueError(path, bytes, `canonical CBOR (${error.expected})`);
  }
}

/** Opens a map of version 1. Throws `FABRIC_INVALID_VALUE`, naming `path`. */
export function openMessage(bytes: Uint8Array, path: string): FieldReader {
  const fields = new FieldReader(decodeCanonical(bytes, path), path);
  if (fields.number("version") !== 1) throw new InvalidValueError(fields.at("version"), bytes, "version 1");
  return fields;
}

/** The 8 bytes of a whole number, most significant first, so that numeric order is byte order. */
export function orderedKey(value: number): Uint8Array {
  const key = new Uint8Array(8);
  new DataView(key.buffer).setBigUint64(0, BigInt(value));
  return key;
}

/** The number of an {@link orderedKey}. */
export function numberOfKey(key: Uint8Array): number {
  return Number(new DataView(key.buffer, key.byteOffset, 8).getBigUint64(0));
}

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

export function textKey(text: string): Uint8Array {
  return encoder.encode(text);
}

export function textOfKey(key: Uint8Array): string {
  return decoder.decode(key);
}

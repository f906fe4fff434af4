import { FabricError } from "@revoada/fabric";
import { encodeUtf8 } from "@revoada/utils";

/** Turns values into bytes and back. What `decode` returns has not been validated. */
export interface Codec {
  encode(value: unknown): Uint8Array;
  decode(bytes: Uint8Array): unknown;
}

/** JSON, and no bytes for undefined. */
export const jsonCodec: Codec = {
  encode: (value) => encodeUtf8(JSON.stringify(value) ?? ""),
  decode(bytes) {
    if (bytes.length === 0) return undefined;
    try {
      return JSON.parse(new TextDecoder().decode(bytes));
    } catch {
      // The parser's message would quote the text, which may be a secret.
      throw new FabricError("FABRIC_INVALID_VALUE", `expected JSON, got ${bytes.length} other bytes`);
    }
  },
};

/** Decodes the text files that people write: UTF-8, or UTF-16 with a byte-order mark. */
import { isUtf8 } from "node:buffer";
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js";

/**
 * Returns the text without its byte-order mark, and with U+FFFD for invalid bytes. This is "decode" of the WHATWG Encoding Standard.
 *
 * Use it only where the format's own reader tolerates such bytes, as systemd does in comments.
 */
export function decodeLossyText(bytes: Uint8Array): string {
  return legacyHookDecode(bytes);
}

/** Like {@link decodeLossyText}, but throws the error of `refuse` for other bytes. `textBefore` is what precedes them, for their position. */
export function decodeTextFile(bytes: Uint8Array, refuse: (reason: string, textBefore: string) => Error): string {
  const text = decodeLossyText(bytes);
  const replaced = text.indexOf("\ufffd");
  // In valid UTF-8, the author has written that character.
  if (replaced >= 0 && !isUtf8(bytes)) throw refuse("it is not UTF-8 text; save it as UTF-8", text.slice(0, replaced));
  // UTF-32, and UTF-16 without a mark, would pass as text with a NUL beside each letter.
  const nul = text.indexOf("\0");
  if (nul >= 0) throw refuse("expected text, got a NUL byte; save it as UTF-8", text.slice(0, nul));
  return text;
}

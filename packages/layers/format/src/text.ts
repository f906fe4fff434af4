import { FormatInvalidError, type TextPosition } from "./errors.ts";
import { maxDocumentBytes } from "./plain.ts";

const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const lenientDecoder = new TextDecoder("utf-8", { ignoreBOM: true });
const encoder = new TextEncoder();
const replacement = "\ufffd";

/** Byte-order marks and their `TextDecoder` encodings. */
const utf16Marks = [
  { mark: [0xff, 0xfe], encoding: "utf-16le" },
  { mark: [0xfe, 0xff], encoding: "utf-16be" },
] as const;

/** The text of a file in UTF-8, or in UTF-16 with a byte-order mark, without that mark. Throws `FORMAT_INVALID`. */
export function decodeText(bytes: Uint8Array, source: string): string {
  checkSize(bytes, source);
  const utf16 =
    (bytes[0] ?? 0) < 0xfe ? undefined : utf16Marks.find(({ mark }) => bytes[0] === mark[0] && bytes[1] === mark[1]);
  let text: string;
  try {
    text = (utf16 === undefined ? decoder : new TextDecoder(utf16.encoding, { fatal: true, ignoreBOM: true })).decode(
      bytes,
    );
  } catch {
    if (utf16 !== undefined) throw new FormatInvalidError(source, "expected UTF-16, as the byte-order mark tells");
    throw new FormatInvalidError(source, "expected text in UTF-8; save the file in that encoding", placeOfFault(bytes));
  }
  return text.startsWith("\ufeff") ? text.slice(1) : text;
}

export function checkSize(bytes: Uint8Array, source: string): void {
  if (bytes.length <= maxDocumentBytes) return;
  throw new FormatInvalidError(source, `${bytes.length} bytes, expected at most ${maxDocumentBytes}`);
}

/** The position of the first invalid UTF-8 sequence. */
function placeOfFault(bytes: Uint8Array): TextPosition {
  const text = lenientDecoder.decode(bytes);
  let checked = 0;
  let byteOffset = 0;
  for (let at = text.indexOf(replacement); at !== -1; at = text.indexOf(replacement, at + 1)) {
    byteOffset += encoder.encode(text.slice(checked, at)).length;
    checked = at;
    // The text may contain a literal U+FFFD.
    if (bytes[byteOffset] !== 0xef || bytes[byteOffset + 1] !== 0xbf) return positionOf(text, at);
  }
  return positionOf(text, text.length);
}

/** Line and column of an offset. */
export function positionOf(text: string, offset: number): TextPosition {
  let line = 1;
  let lineStart = 0;
  for (let end = text.indexOf("\n"); end !== -1 && end < offset; end = text.indexOf("\n", end + 1)) {
    line += 1;
    lineStart = end + 1;
  }
  return { line, column: offset - lineStart + 1 };
}

import { decodeTextFile } from "@revoada/utils/text";
import { FormatInvalidError, type TextPosition } from "./errors.ts";
import { maxDocumentBytes } from "./plain.ts";

/** The text of a file in UTF-8, or in UTF-16 with a byte-order mark, without that mark. Throws `FORMAT_INVALID`. */
export function decodeText(bytes: Uint8Array, source: string): string {
  checkSize(bytes, source);
  return decodeTextFile(
    bytes,
    (reason, textBefore) => new FormatInvalidError(source, reason, positionOf(textBefore, textBefore.length)),
  );
}

export function checkSize(bytes: Uint8Array, source: string): void {
  if (bytes.length <= maxDocumentBytes) return;
  throw new FormatInvalidError(source, `${bytes.length} bytes, expected at most ${maxDocumentBytes}`);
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

import { code, isBlank, isBlankOrEnd, isBreak, isFlowIndicator } from "./characters.ts";
import { YamlFault } from "./fault.ts";
import type { YamlSource } from "./source.ts";

/** Characters that have no special meaning within a scalar. */
const plainRun = /[^ \t\n\r\x85\u2028\u2029:,[\]{}]*/y;
const singleQuotedRun = /[^ \t\n\r\x85\u2028\u2029']*/y;
const doubleQuotedRun = /[^ \t\n\r\x85\u2028\u2029"\\]*/y;

/** What separates two parts of a scalar that spans lines (YAML 1.1, section 5.4): a space for one line break, else the empty lines. */
function fold(first: string, further: string): string {
  if (first !== "\n") return first + further;
  return further === "" ? " " : further;
}

/** Reads the white space inside a plain or quoted scalar. Returns its folded text and whether it spans lines. */
function readGap(source: YamlSource): { readonly text: string; readonly spansLines: boolean } {
  const start = source.offset;
  source.skipBlanks();
  if (!isBreak(source.peek())) return { text: source.text.slice(start, source.offset), spansLines: false };
  const first = source.readBreak();
  return { text: fold(first, readEmptyLines(source)), spansLines: true };
}

/** Reads empty lines and the white space before the next other one; gives their line breaks. */
function readEmptyLines(source: YamlSource): string {
  let breaks = "";
  for (;;) {
    source.skipBlanks();
    if (!isBreak(source.peek())) return breaks;
    breaks += source.readBreak();
  }
}

/** Scans a scalar without quotes; its further lines are indented by at least `indent`. Tells whether it ended at a new line. */
export function scanPlain(
  source: YamlSource,
  options: { readonly indent: number; readonly inFlow: boolean },
): { readonly text: string; readonly endsLine: boolean } {
  const { indent, inFlow } = options;
  let text = "";
  let gap = "";
  for (;;) {
    const start = source.offset;
    skipPlainCharacters(source, inFlow);
    text += gap + source.text.slice(start, source.offset);
    if (!isBlankOrEnd(source.peek()) || source.isAtEnd()) return { text, endsLine: false };
    const { text: gapText, spansLines } = readGap(source);
    gap = gapText;
    const ends =
      source.isAtEnd() ||
      source.peek() === code.hash ||
      endsPlain(source, inFlow) ||
      (spansLines && ((!inFlow && source.column < indent) || source.isAtDocumentMark()));
    if (ends) return { text, endsLine: spansLines };
    if (spansLines && !inFlow) checkIndentation(source, indent);
  }
}

function skipPlainCharacters(source: YamlSource, inFlow: boolean): void {
  for (; ; source.offset += 1) {
    source.skip(plainRun);
    if (isBlankOrEnd(source.peek()) || endsPlain(source, inFlow)) return;
  }
}

function endsPlain(source: YamlSource, inFlow: boolean): boolean {
  const char = source.peek();
  if (char === code.colon) return isBlankOrEnd(source.peek(1));
  return inFlow && isFlowIndicator(char);
}

/** Refuses a line that only tabs indent far enough. */
function checkIndentation(source: YamlSource, indent: number): void {
  const tab = source.text.slice(source.lineStart, source.lineStart + indent).indexOf("\t");
  if (tab !== -1) throw new YamlFault("a tab cannot indent, use spaces", source.lineStart + tab);
}

/** Scans a quoted scalar. Continuation lines may start at any column. */
export function scanQuoted(source: YamlSource): string {
  const start = source.offset;
  const quote = source.peek();
  source.offset += 1;
  const parts: string[] = [];
  for (;;) {
    const from = source.offset;
    source.skip(quote === code.singleQuote ? singleQuotedRun : doubleQuotedRun);
    parts.push(source.text.slice(from, source.offset));
    if (source.isAtEnd()) throw new YamlFault("the quoted text does not end", start);
    if (source.peek() === quote) {
      source.offset += 1;
      if (quote !== code.singleQuote || source.peek() !== quote) return parts.join("");
      parts.push("'");
      source.offset += 1;
    } else if (source.peek() === code.backslash) {
      parts.push(readEscape(source));
    } else {
      parts.push(readGap(source).text);
      if (source.isAtDocumentMark())
        throw new YamlFault("the quoted text does not end before the next document", start);
    }
  }
}

const escapes: ReadonlyMap<string, string> = new Map([
  ["0", "\0"],
  ["a", "\u0007"],
  ["b", "\b"],
  ["t", "\t"],
  ["\t", "\t"],
  ["n", "\n"],
  ["v", "\v"],
  ["f", "\f"],
  ["r", "\r"],
  ["e", "\u001b"],
  [" ", " "],
  ['"', '"'],
  ["'", "'"],
  ["/", "/"],
  ["\\", "\\"],
  ["N", "\u0085"],
  ["_", "\u00a0"],
  ["L", "\u2028"],
  ["P", "\u2029"],
]);

const hexDigits: ReadonlyMap<string, number> = new Map([
  ["x", 2],
  ["u", 4],
  ["U", 8],
]);

/** Reads an escape sequence of a text in double quotes (YAML 1.1, section 5.7, and `\/` as in JSON). */
function readEscape(source: YamlSource): string {
  const start = source.offset;
  source.offset += 1;
  if (isBreak(source.peek())) {
    source.readBreak();
    return readEmptyLines(source);
  }
  const letter = source.text.charAt(source.offset);
  source.offset += 1;
  const simple = escapes.get(letter);
  if (simple !== undefined) return simple;
  const length = hexDigits.get(letter);
  if (length === undefined) throw new YamlFault(`\\${letter} is no escape sequence; write \\\\ for a backslash`, start);
  const digits = source.text.slice(source.offset, source.offset + length);
  source.offset += length;
  const point = digits.length === length && /^[0-9a-fA-F]+$/.test(digits) ? Number.parseInt(digits, 16) : Number.NaN;
  if (!(point <= 0x10ffff)) throw new YamlFault(`\\${letter}${digits} is no Unicode character`, start);
  // Two halves of a surrogate pair, as JSON writes them, become one character here.
  return String.fromCodePoint(point);
}

interface BlockHeader {
  readonly folded: boolean;
  readonly chomping: "strip" | "clip" | "keep";
  /** The explicit indentation indicator, or 0 to detect it from the first line. */
  readonly indentation: number;
}

function readBlockHeader(source: YamlSource): BlockHeader {
  const start = source.offset;
  const folded = source.peek() === code.greaterThan;
  source.offset += 1;
  const indicators = /[-+]?[0-9]?[-+]?/y;
  indicators.lastIndex = source.offset;
  const found = indicators.exec(source.text)?.[0] ?? "";
  source.offset += found.length;
  source.skipBlanks();
  if (source.peek() === code.hash) source.skipToLineEnd();
  if (!source.isAtEnd() && !isBreak(source.peek()))
    throw new YamlFault("expected a new line after the indicators of a block of text", source.offset);
  if (!source.isAtEnd()) source.readBreak();
  const signs = found.replace(/[0-9]/, "");
  if (signs.length > 1 || found.includes("0"))
    throw new YamlFault(`${found} is not a valid block scalar header`, start);
  const chomping = signs === "-" ? "strip" : signs === "+" ? "keep" : "clip";
  return { folded, chomping, indentation: Number(/[1-9]/.exec(found)?.[0] ?? 0) };
}

/** Scans a block of text behind `|` or `>`, within a collection that is indented by `parentIndent` (-1 for none). */
export function scanBlock(source: YamlSource, parentIndent: number): string {
  const { folded, chomping, indentation } = readBlockHeader(source);
  const least = Math.max(parentIndent + 1, 1);
  let indent = indentation === 0 ? undefined : Math.max(parentIndent, 0) + indentation;
  const parts: string[] = [];
  /** The line break behind the last line of text, and the empty lines that follow. */
  let lastBreak = "";
  let emptyLines = "";
  let wasIndented = false;
  for (;;) {
    const empty = skipEmptyLines(source, indent);
    emptyLines += empty.breaks;
    indent ??= Math.max(empty.widest, least);
    if (source.column !== indent || source.isAtEnd()) break;
    const isIndented = isBlank(source.peek());
    const folds = folded && lastBreak === "\n" && !wasIndented && !isIndented;
    parts.push(folds ? fold(lastBreak, emptyLines) : lastBreak + emptyLines);
    wasIndented = isIndented;
    const start = source.offset;
    source.skipToLineEnd();
    parts.push(source.text.slice(start, source.offset));
    emptyLines = "";
    lastBreak = source.isAtEnd() ? "\n" : source.readBreak();
  }
  if (chomping !== "strip") parts.push(lastBreak);
  if (chomping === "keep") parts.push(emptyLines);
  return parts.join("");
}

/** Skips empty lines and the indentation of the first other one, of at most `indent` spaces where that is known. */
function skipEmptyLines(
  source: YamlSource,
  indent: number | undefined,
): { readonly breaks: string; readonly widest: number } {
  const mostSpaces = indent ?? Number.POSITIVE_INFINITY;
  let breaks = "";
  let widest = 0;
  for (;;) {
    while (source.peek() === code.space && source.column < mostSpaces) source.offset += 1;
    widest = Math.max(widest, source.column);
    if (!isBreak(source.peek())) return { breaks, widest };
    breaks += source.readBreak();
  }
}

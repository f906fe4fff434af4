import { code, isBlank, isBlankOrEnd } from "./characters.ts";

const restOfLine = /[^\n\r\x85\u2028\u2029]*/y;

/** A text and how far it has been read. Columns count from 0. */
export class YamlSource {
  readonly text: string;
  offset = 0;
  line = 0;
  /** Where the current line begins; behind a byte-order mark, which takes no column. */
  lineStart = 0;

  constructor(text: string) {
    this.text = text;
  }

  get column(): number {
    return this.offset - this.lineStart;
  }

  /** The character `ahead` of the current one; `code.end` past the end. */
  peek(ahead = 0): number {
    const at = this.offset + ahead;
    // After one read out of bounds, V8 no longer inlines `charCodeAt`.
    return at < this.text.length ? String.prototype.charCodeAt.call(this.text, at) : code.end;
  }

  isAtEnd(): boolean {
    return this.offset >= this.text.length;
  }

  /** Skips what a sticky pattern matches, which must not include a line break. */
  skip(pattern: RegExp): void {
    pattern.lastIndex = this.offset;
    if (pattern.test(this.text)) this.offset = pattern.lastIndex;
  }

  skipBlanks(): void {
    while (isBlank(this.peek())) this.offset += 1;
  }

  skipToLineEnd(): void {
    this.skip(restOfLine);
  }

  /** Reads one line break. Those that separate lines or paragraphs are content; the others are a line feed. */
  readBreak(): string {
    const char = this.peek();
    this.offset += char === code.carriageReturn && this.peek(1) === code.lineFeed ? 2 : 1;
    this.line += 1;
    this.lineStart = this.offset;
    return char === code.lineSeparator || char === code.paragraphSeparator ? String.fromCharCode(char) : "\n";
  }

  /** True if a line of `---` or `...` begins. */
  isAtDocumentMark(): boolean {
    if (this.column !== 0) return false;
    const char = this.peek();
    return (
      (char === code.minus || char === code.dot) &&
      this.peek(1) === char &&
      this.peek(2) === char &&
      isBlankOrEnd(this.peek(3))
    );
  }

  /** Skips the mark that begins a file, also where files were joined. */
  skipByteOrderMark(): void {
    if (this.column !== 0 || this.peek() !== code.byteOrderMark) return;
    this.offset += 1;
    this.lineStart = this.offset;
  }
}

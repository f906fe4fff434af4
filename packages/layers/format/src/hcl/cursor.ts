import { spend } from "../budget.ts";
import { HclError } from "./errors.ts";
import type { HclRange } from "./syntax.ts";

const identifier = /[\p{ID_Start}_][\p{ID_Continue}-]*/uy;
const wholeIdentifier = new RegExp(`^${identifier.source}$`, "u");
/** Includes the byte-order mark, which concatenated files have in the middle. */
const spaceOrComment = /[ \t\r\ufeff]+|(?:#|\/\/)[^\n]*|\/\*[^]*?\*\//y;
const maxNesting = 200;

export function isIdentifier(text: string): boolean {
  return wholeIdentifier.test(text);
}

/** A position in HCL text. The parsers read characters through it, since HCL's tokens depend on their context. */
export class Cursor {
  readonly #file: HclRange["file"];
  #offset = 0;
  /** The end of the last token, before any white space that was skipped after it. */
  #tokenEnd = 0;
  #skipsNewlines = false;
  #depth = 0;

  constructor(text: string, name: string) {
    // With CR line ends, a leading comment would hide the whole file.
    this.#file = { name, text: text.includes("\n") ? text : text.replaceAll("\r", "\n") };
  }

  get offset(): number {
    return this.#offset;
  }

  /** Consumes a sticky pattern at the current offset, without skipping white space. */
  raw(pattern: RegExp): string | undefined {
    const found = this.lookAhead(pattern);
    if (found !== undefined) this.#tokenEnd = this.#offset += found.length;
    return found;
  }

  lookAhead(pattern: RegExp): string | undefined {
    spend(4);
    pattern.lastIndex = this.#offset;
    return pattern.exec(this.#file.text)?.[0];
  }

  /** Skips white space and comments, and returns the offset of the next token. */
  skip(newlines: boolean = this.#skipsNewlines): number {
    for (;;) {
      const skipped = newlines && this.#file.text[this.#offset] === "\n" ? "\n" : this.lookAhead(spaceOrComment);
      if (skipped !== undefined) this.#offset += skipped.length;
      else if (this.#file.text.startsWith("/*", this.#offset)) this.fail("Unterminated comment", 'Expected "*/".');
      else return this.#offset;
    }
  }

  isAtEnd(): boolean {
    return this.skip() === this.#file.text.length;
  }

  sees(token: string): boolean {
    return this.#file.text.startsWith(token, this.skip());
  }

  accept(token: string): boolean {
    if (!this.sees(token)) return false;
    this.#tokenEnd = this.#offset += token.length;
    return true;
  }

  expect(token: string, summary: string): void {
    if (!this.accept(token)) this.fail(summary, `Expected "${token}".`);
  }

  match(pattern: RegExp): string | undefined {
    this.skip();
    return this.raw(pattern);
  }

  identifier(): string | undefined {
    return this.match(identifier);
  }

  keyword(word: string): boolean {
    return this.sees(word) && this.lookAhead(identifier) === word && this.accept(word);
  }

  /** Parses a nested construct. Newlines are white space in brackets and parentheses, and separators in braces. */
  nested<T>(parse: () => T, newlines?: "space" | "separator"): T {
    if (++this.#depth > maxNesting) this.fail("Nesting too deep", `At most ${maxNesting} levels are allowed.`);
    const outer = this.#skipsNewlines;
    if (newlines !== undefined) this.#skipsNewlines = newlines === "space";
    const result = parse();
    this.#skipsNewlines = outer;
    this.#depth--;
    return result;
  }

  /** The range from `start` to the end of the last token. */
  rangeFrom(start: number): HclRange {
    return { file: this.#file, start, end: this.#tokenEnd };
  }

  fail(summary: string, detail: string): never {
    const length = (this.lookAhead(identifier) ?? this.lookAhead(/[^]/uy) ?? "").length;
    throw new HclError({ file: this.#file, start: this.#offset, end: this.#offset + length }, summary, detail);
  }
}

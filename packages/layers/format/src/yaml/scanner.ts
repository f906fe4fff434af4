import { code, isBlankOrEnd, isBreak, isFlowIndicator } from "./characters.ts";
import { YamlFault } from "./fault.ts";
import { scanBlock, scanPlain, scanQuoted } from "./scan-scalar.ts";
import { YamlSource } from "./source.ts";
import type { YamlToken, YamlTokenType } from "./tokens.ts";

/** Longest key without `?` before it, as YAML 1.1 has it (section 9.3): the scanner has to look that far ahead. */
const maxKeyLength = 1024;

/** A token that becomes a key if `:` follows. */
interface KeyCandidate {
  readonly token: YamlToken;
  readonly offset: number;
  readonly line: number;
  readonly column: number;
}

/** A lazy, single-pass YAML tokenizer. Where YAML 1.2 is stricter, it follows libyaml, as kubectl does. */
export class YamlScanner {
  readonly #source: YamlSource;
  readonly #queue: YamlToken[] = [];
  #next = 0;
  /** The used part of the queue. Setting its `length` to 0 would free the storage after each token. */
  #end = 0;
  /** The columns of the open block collections, outermost first; the current one apart, -1 for none. */
  readonly #outerIndents: number[] = [];
  #indent = -1;
  /** The key candidate outside of brackets, then one for each open bracket. */
  readonly #candidates: (KeyCandidate | undefined)[] = [undefined];
  /** True if a key or the entry of a block collection may begin. */
  #mayBeginEntry = true;

  constructor(text: string) {
    this.#source = new YamlSource(text);
  }

  /** Returns the next token without consuming it. */
  peek(): YamlToken {
    for (;;) {
      const token = this.#next < this.#end ? this.#queue[this.#next] : undefined;
      if (token === undefined) {
        this.#end = 0;
        this.#next = 0;
      } else if (token.type === "none") {
        this.#next += 1;
        continue;
      } else if (token.type !== "undecided") {
        return token;
      }
      this.#scan();
    }
  }

  /** Takes the next token. */
  take(): YamlToken {
    const token = this.peek();
    this.#next += 1;
    return token;
  }

  get #isInFlow(): boolean {
    return this.#candidates.length > 1;
  }

  #push(type: YamlTokenType, offset = this.#source.offset, text = "", plain = false): YamlToken {
    const token = { type, offset, text, plain };
    this.#queue[this.#end++] = token;
    return token;
  }

  #scan(): void {
    const source = this.#source;
    this.#skipToToken();
    this.#expireCandidate();
    this.#closeBlocks(source.column);
    if (source.isAtEnd()) return this.#scanMark("end", 0);
    if (source.column === 0 && source.peek() === code.percent) return this.#scanDirective();
    if (source.isAtDocumentMark())
      return this.#scanMark(source.peek() === code.minus ? "document-start" : "document-end", 3);
    if (!this.#scanIndicator(source.peek())) this.#scanPlain();
  }

  /** Skips white space and comments. Tabs separate, but do not indent. */
  #skipToToken(): void {
    const source = this.#source;
    for (;;) {
      source.skipByteOrderMark();
      const start = source.offset;
      source.skipBlanks();
      const indents = !this.#isInFlow && start === source.lineStart;
      const blanks = indents ? source.text.slice(start, source.offset) : "";
      if (source.peek() === code.hash) source.skipToLineEnd();
      else if (blanks.includes("\t") && !isBlankOrEnd(source.peek()))
        throw new YamlFault("a tab cannot indent, use spaces", start + blanks.indexOf("\t"));
      if (!isBreak(source.peek())) return;
      source.readBreak();
      if (!this.#isInFlow) this.#mayBeginEntry = true;
    }
  }

  #scanIndicator(char: number): boolean {
    const endsHere = isBlankOrEnd(this.#source.peek(1));
    switch (char) {
      case code.openBracket:
        return this.#openFlow("[");
      case code.openBrace:
        return this.#openFlow("{");
      case code.closeBracket:
        return this.#closeFlow("]");
      case code.closeBrace:
        return this.#closeFlow("}");
      case code.comma:
        return this.#scanComma();
      case code.minus:
        return endsHere && this.#scanEntry();
      case code.question:
        return endsHere && this.#scanExplicitKey();
      case code.colon:
        return (endsHere || this.#endsFlowKey()) && this.#scanValue();
      case code.asterisk:
        return this.#scanName("alias");
      case code.ampersand:
        return this.#scanName("anchor");
      case code.exclamation:
        return this.#scanName("tag");
      case code.singleQuote:
      case code.doubleQuote:
        return this.#scanQuoted();
      case code.bar:
      case code.greaterThan:
        return !this.#isInFlow && this.#scanBlock();
      default:
        return false;
    }
  }

  // Keys

  /** Records a possible start of a key. */
  #noteCandidate(): void {
    if (!this.#mayBeginEntry) return;
    const { offset, line, column } = this.#source;
    this.#dropCandidate();
    this.#candidates[this.#candidates.length - 1] = { token: this.#push("undecided"), offset, line, column };
  }

  #dropCandidate(): void {
    const candidate = this.#candidates.at(-1);
    if (candidate !== undefined) candidate.token.type = "none";
    this.#candidates[this.#candidates.length - 1] = undefined;
  }

  /** Drops the outermost candidates that can no longer be keys, which releases the tokens after them. */
  #expireCandidate(): void {
    const { offset, line } = this.#source;
    for (let depth = 0; depth < this.#candidates.length; depth += 1) {
      const candidate = this.#candidates[depth];
      if (candidate === undefined) continue;
      if (offset - candidate.offset <= maxKeyLength && (depth > 0 || line === candidate.line)) return;
      candidate.token.type = "none";
      this.#candidates[depth] = undefined;
    }
  }

  /** True for the `:` of `{"a":1}`: within brackets it needs no space behind it where the key is not plain text. */
  #endsFlowKey(): boolean {
    return this.#isInFlow && this.#candidates.at(-1) !== undefined;
  }

  #scanValue(): boolean {
    const source = this.#source;
    const candidate = this.#candidates.at(-1);
    if (candidate !== undefined) {
      candidate.token.type = this.#openBlock(candidate.column) ? "block-mapping" : "key";
      this.#candidates[this.#candidates.length - 1] = undefined;
      this.#mayBeginEntry = false;
    } else if (!this.#isInFlow) {
      if (!this.#mayBeginEntry)
        throw new YamlFault(
          "a key cannot stand here; indent it as those before it, or quote the text around ': '",
          source.offset,
        );
      if (source.column !== this.#indent) throw new YamlFault("expected a key before ':'", source.offset);
    }
    return this.#take(1, "value");
  }

  #scanExplicitKey(): boolean {
    if (!this.#isInFlow && !this.#mayBeginEntry) throw new YamlFault("a key cannot begin here", this.#source.offset);
    const opens = this.#openBlock(this.#source.column);
    this.#dropCandidate();
    this.#mayBeginEntry = !this.#isInFlow;
    return this.#take(1, opens ? "block-mapping" : "key");
  }

  // Collections

  /** Opens a block collection unless one is open at this column. */
  #openBlock(column: number): boolean {
    if (this.#isInFlow || this.#indent >= column) return false;
    this.#outerIndents.push(this.#indent);
    this.#indent = column;
    return true;
  }

  /** Closes the block collections that are indented further than `column`. */
  #closeBlocks(column: number): void {
    if (this.#isInFlow) return;
    while (this.#indent > column) {
      this.#push("block-end");
      this.#indent = this.#outerIndents.pop() ?? -1;
    }
  }

  #scanEntry(): boolean {
    const { column, offset } = this.#source;
    if (this.#isInFlow) throw new YamlFault("a list by '-' cannot stand in brackets", offset);
    if (!this.#mayBeginEntry) throw new YamlFault("a list by '-' begins on a new line", offset);
    if (this.#openBlock(column)) this.#push("block-sequence");
    this.#dropCandidate();
    this.#mayBeginEntry = true;
    return this.#take(1, "entry");
  }

  #openFlow(type: "[" | "{"): boolean {
    this.#noteCandidate();
    this.#candidates.push(undefined);
    this.#mayBeginEntry = true;
    return this.#take(1, type);
  }

  #closeFlow(type: "]" | "}"): boolean {
    if (!this.#isInFlow) throw new YamlFault(`'${type}' closes no bracket`, this.#source.offset);
    this.#dropCandidate();
    this.#candidates.pop();
    this.#mayBeginEntry = false;
    return this.#take(1, type);
  }

  #scanComma(): boolean {
    if (!this.#isInFlow) throw new YamlFault("a text that begins with ',' needs quotes", this.#source.offset);
    this.#dropCandidate();
    this.#mayBeginEntry = true;
    return this.#take(1, ",");
  }

  #take(length: number, type: YamlTokenType): true {
    this.#push(type);
    this.#source.offset += length;
    return true;
  }

  // Documents

  #scanMark(type: "document-start" | "document-end" | "end", length: number): void {
    this.#closeBlocks(-1);
    // Also those before brackets that are still open: no ':' can follow them any more.
    for (const candidate of this.#candidates) if (candidate !== undefined) candidate.token.type = "none";
    this.#candidates.fill(undefined);
    this.#mayBeginEntry = false;
    this.#take(length, type);
  }

  #scanDirective(): void {
    const start = this.#source.offset;
    this.#closeBlocks(-1);
    this.#dropCandidate();
    this.#source.skipToLineEnd();
    this.#push("directive", start, this.#source.text.slice(start, this.#source.offset));
  }

  // Scalars and their properties

  #scanName(type: "alias" | "anchor" | "tag"): boolean {
    const source = this.#source;
    const start = source.offset;
    this.#noteCandidate();
    this.#mayBeginEntry = false;
    source.offset += 1;
    const holdsIndicators = type === "tag" && !this.#isInFlow;
    const isEnd = (char: number): boolean => isBlankOrEnd(char) || (!holdsIndicators && isFlowIndicator(char));
    while (!isEnd(source.peek())) source.offset += 1;
    const name = source.text.slice(start + 1, source.offset);
    if (name === "" && type !== "tag")
      throw new YamlFault(`a text that begins with '${source.text.charAt(start)}' needs quotes`, start);
    this.#push(type, start, name);
    return true;
  }

  #scanQuoted(): boolean {
    const start = this.#source.offset;
    this.#noteCandidate();
    this.#mayBeginEntry = false;
    this.#push("scalar", start, scanQuoted(this.#source));
    return true;
  }

  #scanBlock(): boolean {
    const start = this.#source.offset;
    this.#dropCandidate();
    this.#mayBeginEntry = true;
    this.#push("scalar", start, scanBlock(this.#source, this.#indent));
    return true;
  }

  #scanPlain(): void {
    const source = this.#source;
    const start = source.offset;
    const char = source.text.charAt(start);
    if ("%@`|>".includes(char)) throw new YamlFault(`a text that begins with '${char}' needs quotes`, start);
    this.#noteCandidate();
    this.#mayBeginEntry = false;
    const { text, endsLine } = scanPlain(source, { indent: this.#indent + 1, inFlow: this.#isInFlow });
    if (endsLine) this.#mayBeginEntry = true;
    this.#push("scalar", start, text, true);
  }
}

import type { Cursor } from "./cursor.ts";
import { HclError } from "./errors.ts";
import { type HclExpression, type HclLoop, type HclRange, literal } from "./syntax.ts";

/** The part of the expression parser that templates call back into. */
interface Parser {
  readonly cursor: Cursor;
  expression(): HclExpression;
  loop(): HclLoop;
}

type Sequence =
  | { readonly kind: "value" | "if"; readonly expression: HclExpression }
  | { readonly kind: "for"; readonly loop: HclLoop }
  | { readonly kind: "else" | "endif" | "endfor" };

/** Literal text. A heredoc has one token per line, which limits the reach of strip markers. */
interface Text {
  readonly kind: "text";
  readonly range: HclRange;
  text: string;
}

type Token =
  | Text
  | (Sequence & { readonly range: HclRange; readonly stripsBefore: boolean; readonly stripsAfter: boolean });

const escapes: Readonly<Record<string, string>> = { "\\n": "\n", "\\r": "\r", "\\t": "\t", '\\"': '"', "\\\\": "\\" };

/** Parses a quoted template after its opening quote. */
export function parseQuoted(parser: Parser, start: number): HclExpression {
  const { cursor } = parser;
  const tokens: Token[] = [];
  while (cursor.raw(/"/y) === undefined) {
    if (cursor.lookAhead(/\n/y)) cursor.fail("Invalid multi-line string", "Close the string, or use \\n or a heredoc.");
    if (!cursor.lookAhead(/[^]/y)) cursor.fail("Unterminated template string", "Expected a closing quote.");
    tokens.push(readSequence(parser) ?? readText(cursor, () => cursor.raw(/[^"\\\n$%]+/y) ?? readEscape(cursor)));
  }
  applyStripMarkers(tokens);
  return assemble(cursor, tokens, cursor.rangeFrom(start));
}

/** Parses a heredoc after its `<<`. */
export function parseHeredoc(parser: Parser, start: number): HclExpression {
  const { cursor } = parser;
  const isIndented = cursor.raw(/-/y) !== undefined;
  const marker = cursor.identifier();
  const opening = cursor.rangeFrom(start);
  if (marker === undefined || !cursor.raw(/[ \t\r]*\n/y))
    throw new HclError(opening, "Invalid expression", 'A heredoc starts with "<<", a marker and a newline.');
  const line = /[^\n]*/y;
  const tokens: Token[] = [];
  while (cursor.lookAhead(line)?.trim() !== marker) {
    for (let newline: string | undefined; newline === undefined;) {
      if (!cursor.lookAhead(/[^]/y))
        throw new HclError(opening, "Unterminated template string", `Expected a line with only "${marker}".`);
      const token = readSequence(parser) ?? readText(cursor, () => cursor.raw(/[^\n$%]+/y));
      if (token.kind === "text") {
        newline = cursor.raw(/\n/y);
        token.text += newline ?? "";
      }
      tokens.push(token);
    }
  }
  cursor.raw(line);
  applyStripMarkers(tokens);
  if (isIndented) removeIndentation(tokens);
  return assemble(cursor, tokens, cursor.rangeFrom(start));
}

function readText(cursor: Cursor, readPlain: () => string | undefined): Text {
  const start = cursor.offset;
  let text = "";
  for (;;) {
    const piece = readPlain() ?? cursor.raw(/\$\$\{|%%\{/y)?.slice(1) ?? cursor.raw(/[$%](?!\{)/y);
    if (piece === undefined) return { kind: "text", text, range: cursor.rangeFrom(start) };
    text += piece;
  }
}

function readEscape(cursor: Cursor): string | undefined {
  const start = cursor.offset;
  const escape = cursor.raw(/\\(?:u[\da-fA-F]{4}|U[\da-fA-F]{8}|.?)/y);
  if (escape === undefined) return undefined;
  if (escape in escapes) return escapes[escape];
  const code = Number.parseInt(escape.slice(2), 16);
  if (code < 0xd800 || (code > 0xdfff && code <= 0x10ffff)) return String.fromCodePoint(code);
  throw new HclError(
    cursor.rangeFrom(start),
    "Invalid escape sequence",
    `${escape} is not valid. Write \\\\ for a backslash.`,
  );
}

function readSequence(parser: Parser): Token | undefined {
  const { cursor } = parser;
  const start = cursor.offset;
  const open = cursor.raw(/[$%]\{~?/y);
  if (open === undefined) return undefined;
  return cursor.nested(() => {
    const sequence: Sequence = open.startsWith("$")
      ? { kind: "value", expression: parser.expression() }
      : readDirective(parser);
    const close =
      cursor.match(/~?\}/y) ??
      cursor.fail("Extra characters after interpolation expression", 'Expected "}". Write "$${" for a literal "${".');
    return {
      ...sequence,
      range: cursor.rangeFrom(start),
      stripsBefore: open.endsWith("~"),
      stripsAfter: close === "~}",
    };
  }, "space");
}

function readDirective(parser: Parser): Sequence {
  const { cursor } = parser;
  if (cursor.keyword("if")) return { kind: "if", expression: parser.expression() };
  if (cursor.keyword("for")) return { kind: "for", loop: parser.loop() };
  for (const kind of ["else", "endif", "endfor"] as const) if (cursor.keyword(kind)) return { kind };
  return cursor.fail("Invalid template control keyword", 'Expected "if" or "for". Write "%%{" for a literal "%{".');
}

function applyStripMarkers(tokens: readonly Token[]): void {
  for (const [index, token] of tokens.entries()) {
    if (token.kind === "text") continue;
    const before = tokens[index - 1];
    const after = tokens[index + 1];
    if (token.stripsBefore && before?.kind === "text") before.text = before.text.trimEnd();
    if (token.stripsAfter && after?.kind === "text") after.text = after.text.trimStart();
  }
}

/** Removes the indentation that all non-blank lines share. */
function removeIndentation(tokens: readonly Token[]): void {
  const lines: Text[] = [];
  let shared = Infinity;
  let startsLine = true;
  for (const token of tokens) {
    if (startsLine) {
      if (token.kind !== "text") return;
      const content = token.text.trimStart();
      if (content !== "" || !token.text.endsWith("\n")) {
        shared = Math.min(shared, token.text.length - content.length);
        lines.push(token);
      }
    }
    startsLine = token.kind === "text" && token.text.endsWith("\n");
  }
  for (const line of lines) line.text = line.text.slice(shared);
}

/** Builds the tree of a template by matching directives with their end markers. */
function assemble(cursor: Cursor, tokens: readonly Token[], range: HclRange): HclExpression {
  if (tokens.every((token) => token.kind === "text")) return literal(tokens.map(({ text }) => text).join(""), range);
  if (tokens.length === 1 && tokens[0]?.kind === "value") return { kind: "group", inner: tokens[0].expression, range };
  let next = 0;
  const accept = (kind: Token["kind"]): boolean => tokens[next]?.kind === kind && ++next > 0;
  const close = (opening: Token, kind: Token["kind"]): void => {
    if (!accept(kind))
      throw new HclError(opening.range, "Unexpected end of template", `This directive has no ${kind}.`);
  };
  const part = (token: Token): HclExpression => {
    if (token.kind === "text") return literal(token.text, token.range);
    if (token.kind === "value") return token.expression;
    if (token.kind === "for") {
      const body = partsUntil("endfor");
      close(token, "endfor");
      return { kind: "template-for", loop: token.loop, body, range: token.range };
    }
    if (token.kind !== "if")
      throw new HclError(token.range, `Unexpected ${token.kind} directive`, "No matching directive is open.");
    const whenTrue = partsUntil("else", "endif");
    const whenFalse = accept("else") ? partsUntil("endif") : literal("", range);
    close(token, "endif");
    return { kind: "conditional", condition: token.expression, whenTrue, whenFalse, range: token.range };
  };
  const partsUntil = (...ends: readonly Token["kind"][]): HclExpression =>
    cursor.nested(() => {
      const parts: HclExpression[] = [];
      for (let token = tokens[next]; token !== undefined && !ends.includes(token.kind); token = tokens[next]) {
        next++;
        parts.push(part(token));
      }
      return { kind: "template", parts, range };
    });
  return partsUntil();
}

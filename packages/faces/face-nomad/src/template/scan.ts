import { spend } from "@revoada/format";

/** The markers around actions. Empty or absent means `{{` and `}}`. */
export interface Delimiters {
  readonly left?: string | undefined;
  readonly right?: string | undefined;
}

/** The tokens between two delimiters. */
export interface Action {
  readonly tokens: string[];
  readonly line: number;
}

/** An error in a template, with its line. */
export class TemplateError extends Error {
  constructor(line: number, reason: string) {
    super(`template: :${line}: ${reason}`);
  }
}

const word = String.raw`[\p{L}\d_]`;
const token = new RegExp(
  [
    String.raw`\/\*[^]*?\*\/|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)+'`,
    "`[^`]*`",
    String.raw`[+-]?\.?\d(?:[eE][+-]|[\w.])*`,
    // A variable, function or closing parenthesis includes the fields that follow it.
    String.raw`(?:\$${word}*|\.?${word}+|\))(?:\.${word}+)*`,
    String.raw`:=|[=|(,.\s]`,
  ].join("|"),
  "uy",
);

/** Splits a Go template into text and actions, drops comments and applies trim markers. */
export function* scan(text: string, delimiters: Delimiters): Generator<string | Action, undefined> {
  const left = delimiters.left || "{{";
  const right = delimiters.right || "}}";
  let offset = 0;
  let line = 1;
  const take = (length: number): string => {
    spend(10 + length);
    const taken = text.slice(offset, (offset += length));
    line += taken.split("\n").length - 1;
    return taken;
  };
  const isSpace = (at: number): boolean => /[ \t\r\n]/.test(text.charAt(at));
  for (let open = text.indexOf(left); open >= 0; open = text.indexOf(left, offset)) {
    const before = take(open - offset);
    take(left.length);
    const trimsBefore = text[offset] === "-" && isSpace(offset + 1);
    if (trimsBefore) take(1);
    yield trimsBefore ? before.trimEnd() : before;
    const action: Action = { tokens: [], line };
    const trimsAfter = (): boolean => isSpace(offset - 1) && text.startsWith(`-${right}`, offset);
    let hasComment = false;
    while (!text.startsWith(right, offset) && !trimsAfter()) {
      token.lastIndex = offset;
      const found = take(token.exec(text)?.[0].length ?? 0);
      if (found === "")
        throw new TemplateError(
          line,
          offset < text.length ? `unexpected "${text[offset]}" in operand` : "unclosed action",
        );
      if (found.startsWith("/*")) hasComment = true;
      else if (found.trim() !== "") action.tokens.push(found);
    }
    if (trimsAfter()) for (take(right.length + 1); isSpace(offset);) take(1);
    else take(right.length);
    if (!hasComment || action.tokens.length > 0) yield action;
  }
  yield text.slice(offset);
}

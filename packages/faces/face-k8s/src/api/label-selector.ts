import type { Labels } from "@revoada/workload/objects";
import { badRequest } from "./status.ts";
import { checkLabelValue, checkQualifiedName } from "./names.ts";

type Operator = "in" | "notin" | "=" | "==" | "!=" | ">" | "<" | "exists" | "!";

interface Requirement {
  readonly key: string;
  readonly operator: Operator;
  readonly values: ReadonlySet<string>;
}

/** A parsed label selector. */
export interface LabelMatcher {
  readonly isEmpty: boolean;
  matches(labels: Labels | undefined): boolean;
}

interface Token {
  readonly type: "word" | "end" | "(" | ")" | "," | "!" | "=" | "==" | "!=" | ">" | "<";
  readonly text: string;
}

const maxTerms = 500;
const tokenPattern = /[ \t\r\n]*(?:(==|!=|[=!<>(),])|([^ \t\r\n=!<>(),]+)|$)/y;

function tokens(text: string): readonly Token[] {
  const found: Token[] = [];
  tokenPattern.lastIndex = 0;
  while (tokenPattern.lastIndex < text.length) {
    const [, symbol, word] = tokenPattern.exec(text) ?? [];
    if (symbol !== undefined) found.push({ type: symbol as Token["type"], text: symbol });
    else if (word !== undefined) found.push({ type: "word", text: word });
    else break;
  }
  found.push({ type: "end", text: "" });
  return found;
}

class SelectorReader {
  readonly #tokens: readonly Token[];
  #next = 0;

  constructor(text: string) {
    this.#tokens = tokens(text);
  }

  all(): readonly Requirement[] {
    const requirements: Requirement[] = [];
    while (this.#peek().type !== "end") {
      const first = this.#peek();
      if (first.type !== "word" && first.type !== "!") this.#refuse(first, "!, identifier, or 'end of string'");
      requirements.push(this.#requirement());
      const separator = this.#take();
      if (separator.type === "end") break;
      if (separator.type !== ",") this.#refuse(separator, "',' or 'end of string'");
      const following = this.#peek();
      if (following.type !== "word" && following.type !== "!") this.#refuse(following, "identifier after ','");
    }
    return requirements;
  }

  #peek(): Token {
    return this.#tokens[Math.min(this.#next, this.#tokens.length - 1)] as Token;
  }

  #take(): Token {
    const token = this.#peek();
    this.#next += 1;
    return token;
  }

  #refuse(token: Token, expected: string, inside = false): never {
    const text = `found '${token.text}', expected: ${expected}`;
    throw badRequest(inside ? `unable to parse requirement: ${text}` : text);
  }

  #requirement(): Requirement {
    const isMissing = this.#peek().type === "!";
    if (isMissing) this.#take();
    const word = this.#take();
    if (word.type !== "word") this.#refuse(word, "identifier", true);
    const key = word.text;
    checkPart("key", key, checkQualifiedName(key));
    const next = this.#peek();
    if (isMissing || next.type === "end" || next.type === ",")
      return { key, operator: isMissing ? "!" : "exists", values: new Set() };
    const operator = this.#operator();
    const values = operator === "in" || operator === "notin" ? this.#set() : [this.#exactValue()];
    for (const value of values) checkPart(key, value, checkLabelValue(value));
    if ((operator === ">" || operator === "<") && !/^-?\d+$/.test(values[0] as string))
      throw badRequest(
        `unable to parse requirement: values[0][${key}]: Invalid value: ${JSON.stringify(values[0])}: for 'Gt', 'Lt' operators, the value must be an integer`,
      );
    return { key, operator, values: new Set(values) };
  }

  #operator(): Operator {
    const token = this.#take();
    const isWord = token.type === "word" && (token.text === "in" || token.text === "notin");
    if (isWord || ["=", "==", "!=", ">", "<"].includes(token.type)) return token.text as Operator;
    return this.#refuse(token, "in, notin, =, ==, !=, gt, lt", true);
  }

  #exactValue(): string {
    const next = this.#peek();
    if (next.type === "end" || next.type === ",") return "";
    const token = this.#take();
    return token.type === "word" ? token.text : this.#refuse(token, "identifier", true);
  }

  #set(): readonly string[] {
    const open = this.#take();
    if (open.type !== "(") this.#refuse(open, "'('", true);
    const values: string[] = [];
    let value = "";
    for (;;) {
      const token = this.#take();
      if (token.type === "word" && value === "") value = token.text;
      else if (token.type === "," || token.type === ")") {
        values.push(value);
        value = "";
        if (token.type === ")") return values;
      } else this.#refuse(token, "',' or ')'", true);
    }
  }
}

function checkPart(path: string, value: string, errors: readonly string[]): void {
  if (errors.length > 0)
    throw badRequest(`unable to parse requirement: ${path}: Invalid value: ${JSON.stringify(value)}: ${errors[0]}`);
}

function meets(labels: Labels, { key, operator, values }: Requirement): boolean {
  const value = Object.hasOwn(labels, key) ? labels[key] : undefined;
  const [wanted = ""] = values;
  switch (operator) {
    case "exists":
      return value !== undefined;
    case "!":
      return value === undefined;
    case "in":
      return value !== undefined && values.has(value);
    case "notin":
      return value === undefined || !values.has(value);
    case "=":
    case "==":
      return value === wanted;
    case "!=":
      return value !== wanted;
    case ">":
      return value !== undefined && /^-?\d+$/.test(value) && BigInt(value) > BigInt(wanted);
    case "<":
      return value !== undefined && /^-?\d+$/.test(value) && BigInt(value) < BigInt(wanted);
  }
}

/** Parses a label selector such as `app=web,tier in (a,b),!old`. Throws a 400 for invalid syntax. */
export function parseLabelSelector(text: string): LabelMatcher {
  const requirements = new SelectorReader(text).all();
  checkTermCount(requirements.length);
  return {
    isEmpty: requirements.length === 0,
    matches: (labels) => requirements.every((one) => meets(labels ?? {}, one)),
  };
}

/** Each term is tested on every object of a list, and on every event for as long as a watch lasts. */
export function checkTermCount(count: number): void {
  if (count > maxTerms) throw badRequest(`the selector has ${count} terms, and at most ${maxTerms} are allowed`);
}

/** The grammar of go-bexpr, the language of the `filter` query parameter. */

export type Selector = readonly string[];

export type Filter =
  | { readonly kind: "and" | "or"; readonly operands: readonly Filter[] }
  | { readonly kind: "not"; readonly operand: Filter }
  | {
      readonly kind: "equals" | "contains" | "matches" | "empty" | "nil";
      readonly selector: Selector;
      readonly value: string;
    }
  | {
      readonly kind: "any" | "all";
      readonly selector: Selector;
      readonly names: readonly string[];
      readonly body: Filter;
    };

const maxDepth = 100;
const name = /[a-zA-Z][\w/]*/y;
const quoted = /"(?:[^"\\]|\\.)*"|`[^`]*`/y;
const operators = /[=!]=|(?:not\s+)?(?:in|contains|matches)\b|is\s+(?:not\s+)?(?:empty|nil)\b/y;
const expectedOperator = String.raw`"!=", "==", "contains", "in", "is", "matches", "not" or [ \t\r\n]`;
const expectedAfterName = String.raw`"!=", ".", "==", "[", [ \t\r\n] or [a-zA-Z0-9_/]`;
const expectedValue = '"-", "0", "\\"", "`", [ \\t\\r\\n], [1-9] or [a-zA-Z]';

/** An operand is a selector or a value, depending on the operator. */
interface Operand {
  readonly selector?: Selector;
  readonly value: string;
}

export function parseFilter(text: string): Filter {
  return new FilterParser(text).parse();
}

class FilterParser {
  readonly #text: string;
  #offset = 0;

  constructor(text: string) {
    this.#text = text;
  }

  parse(): Filter {
    const filter = this.#chain("or", 0);
    this.#expect(/$/y, String.raw`"and", "or", [ \t\r\n] or EOF`);
    return filter;
  }

  #chain(kind: "and" | "or", depth: number): Filter {
    const operands: Filter[] = [];
    do operands.push(kind === "or" ? this.#chain("and", depth) : this.#term(depth + 1));
    while (this.#accept(kind === "or" ? /or\b/y : /and\b/y));
    return { kind, operands };
  }

  #term(depth: number): Filter {
    if (depth > maxDepth) throw new Error(`the expression has more than ${maxDepth} levels`);
    if (this.#accept(/not(?=[\s(])/y)) return { kind: "not", operand: this.#term(depth + 1) };
    if (this.#accept(/\(/y)) {
      const inner = this.#chain("or", depth);
      this.#expect(/\)/y, '")"');
      return inner;
    }
    const kind = this.#accept(/(?:any|all)(?=\s+\S+\s+as\s)/y);
    if (kind !== "any" && kind !== "all") return this.#comparison();
    const selector = this.#selectorOf(this.#operand());
    this.#expect(/as\b/y, '"as"');
    const names = this.#expect(/\w+(?:\s*,\s*\w+)?/y, "[a-zA-Z]").split(/[\s,]+/);
    this.#expect(/\{/y, '"{"');
    const body = this.#chain("or", depth);
    this.#expect(/\}/y, '"}"');
    return { kind, selector, names, body };
  }

  #comparison(): Filter {
    const left = this.#operand();
    const isSpaced = /\s/.test(this.#text.slice(this.#offset - 1, this.#offset + 1));
    const words = this.#expect(operators, isSpaced ? expectedOperator : expectedAfterName).split(/\s+/);
    const operator = words.at(-1);
    const right = operator === "empty" || operator === "nil" ? { value: "" } : this.#operand();
    const [subject, { value }] = operator === "in" ? [right, left] : [left, right];
    const named = (["contains", "matches", "empty", "nil"] as const).find((kind) => kind === operator);
    const operand: Filter = {
      kind: named ?? (operator === "in" ? "contains" : "equals"),
      selector: this.#selectorOf(subject),
      value,
    };
    return operator === "!=" || words.includes("not") ? { kind: "not", operand } : operand;
  }

  #operand(): Operand {
    const value = this.#string() ?? this.#accept(/-?\d+(?:\.\d+)?/y);
    if (value?.startsWith("/"))
      return {
        value,
        selector: value
          .slice(1)
          .split("/")
          .map((part) => part.replaceAll("~1", "/").replaceAll("~0", "~")),
      };
    if (value !== undefined) return { value };
    const selector = [this.#expect(name, expectedValue)];
    for (let open = this.#accept(/[.[]/y); open !== undefined; open = this.#accept(/[.[]/y)) {
      selector.push(
        open === "." ? this.#expect(/[\w/]+/y, "[0-9] or [a-zA-Z]") : (this.#string() ?? this.#fail("a quoted key")),
      );
      if (open === "[") this.#expect(/\]/y, '"]"');
    }
    return { selector, value: selector.join(".") };
  }

  #selectorOf({ selector }: Operand): Selector {
    return selector ?? this.#fail("a selector");
  }

  #string(): string | undefined {
    const text = this.#accept(quoted);
    try {
      return text?.startsWith('"') ? (JSON.parse(text) as string) : text?.slice(1, -1);
    } catch {
      return this.#fail("a valid escape sequence");
    }
  }

  #accept(pattern: RegExp): string | undefined {
    while (/\s/.test(this.#text.charAt(this.#offset))) this.#offset++;
    pattern.lastIndex = this.#offset;
    const found = pattern.exec(this.#text)?.[0];
    this.#offset += found?.length ?? 0;
    return found;
  }

  #expect(pattern: RegExp, expected: string): string {
    return this.#accept(pattern) ?? this.#fail(expected);
  }

  #fail(expected: string): never {
    throw new Error(`1:${this.#offset + 1} (${this.#offset}): no match found, expected: ${expected}`);
  }
}

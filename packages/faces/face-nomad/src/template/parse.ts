import { type Action, type Delimiters, scan, TemplateError } from "./scan.ts";

/** `fields` are selected from the operand's value, as in `$service.Address`. */
export type Operand = { readonly fields: readonly string[] } & (
  | { readonly kind: "constant"; readonly value: unknown }
  | { readonly kind: "dot" }
  | { readonly kind: "variable" | "function"; readonly name: string }
  | { readonly kind: "pipeline"; readonly pipeline: Pipeline }
);

export interface Pipeline {
  readonly line: number;
  readonly variables: readonly string[];
  /** True for `:=`, false for `=`. */
  readonly declares: boolean;
  readonly commands: readonly (readonly [Operand, ...Operand[]])[];
}

export interface Branch {
  readonly kind: "if" | "with" | "range";
  readonly pipeline: Pipeline;
  readonly body: readonly Statement[];
  readonly otherwise: readonly Statement[];
}

export type Statement =
  | Branch
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "print"; readonly pipeline: Pipeline }
  | { readonly kind: "template"; readonly name: string; readonly pipeline: Pipeline }
  | { readonly kind: "break" | "continue" };

/** A parsed template. The main one has the name "". */
export interface Templates {
  readonly bodies: ReadonlyMap<string, readonly Statement[]>;
  /** The functions that it calls, each with the line of a call. */
  readonly calls: ReadonlyMap<string, number>;
}

const maxDepth = 100;
const constants = new Map([
  ["true", true],
  ["false", false],
  ["nil", null],
]);

/** Parses the syntax of Go's `text/template`. */
export function parseTemplate(text: string, delimiters: Delimiters): Templates {
  return new Parser(scan(text, delimiters)).parse();
}

class Parser {
  readonly #pieces: Iterator<string | Action, undefined>;
  readonly #bodies = new Map<string, readonly Statement[]>();
  readonly #calls = new Map<string, number>();
  /** The rest of the current action, last token first. */
  #tokens: string[] = [];
  #line = 1;

  constructor(pieces: Iterator<string | Action, undefined>) {
    this.#pieces = pieces;
  }

  parse(): Templates {
    this.#bodies.set("", this.#statements(0));
    if (this.#peek() !== "") this.#unexpected();
    return { bodies: this.#bodies, calls: this.#calls };
  }

  /** Parses up to `else`, `end` or the end of the text. */
  #statements(depth: number): Statement[] {
    this.#checkDepth(depth);
    const statements: Statement[] = [];
    for (;;) {
      if (this.#peek() !== "") this.#unexpected();
      const piece = this.#pieces.next().value;
      if (piece === undefined) return statements;
      if (typeof piece === "string") statements.push({ kind: "text", text: piece });
      else {
        [this.#tokens, this.#line] = [piece.tokens.toReversed(), piece.line];
        if (["else", "end"].includes(this.#peek())) return statements;
        statements.push(...this.#statement(depth + 1));
      }
    }
  }

  #statement(depth: number): Statement[] {
    const kind = this.#accept("if", "with", "range", "break", "continue", "define", "block", "template");
    if (kind === undefined) return [{ kind: "print", pipeline: this.#pipeline(depth) }];
    if (kind === "break" || kind === "continue") return [{ kind }];
    if (kind === "if" || kind === "with" || kind === "range") return [this.#branch(kind, depth)];
    const name = /^["`]/.test(this.#peek()) ? this.#unquote(this.#next()) : this.#unexpected();
    if (this.#peek() === "") this.#tokens.push("nil");
    const pipeline = this.#pipeline(depth);
    if (kind !== "template") {
      this.#bodies.set(name, this.#statements(depth));
      if (!this.#accept("end")) this.#unexpected();
    }
    return kind === "define" ? [] : [{ kind: "template", name, pipeline }];
  }

  #branch(kind: Branch["kind"], depth: number): Branch {
    const pipeline = this.#pipeline(depth);
    const body = this.#statements(depth);
    const hasElse = this.#accept("else");
    const chained = hasElse && this.#accept("if", "with");
    if (chained) return { kind, pipeline, body, otherwise: [this.#branch(chained, depth + 1)] };
    const otherwise = hasElse ? this.#statements(depth) : [];
    if (!this.#accept("end")) this.#unexpected();
    return { kind, pipeline, body, otherwise };
  }

  #pipeline(depth: number): Pipeline {
    this.#checkDepth(depth);
    const variables: string[] = [];
    let operator = ",";
    while (operator === "," && this.#peek().startsWith("$") && [",", ":=", "="].includes(this.#tokens.at(-2) ?? "")) {
      variables.push(this.#next());
      operator = this.#next();
    }
    const commands: Pipeline["commands"][number][] = [];
    do {
      const operands: Operand[] = [];
      while (/^[^|)]/.test(this.#peek())) operands.push(this.#operand(depth));
      const [head = this.#fail("missing value for command"), ...args] = operands;
      commands.push([head, ...args]);
    } while (this.#accept("|"));
    return { line: this.#line, variables, declares: operator === ":=", commands };
  }

  #operand(depth: number): Operand {
    if (this.#accept("(")) {
      const pipeline = this.#pipeline(depth + 1);
      const [close, ...fields] = this.#next().split(".");
      return close === ")" ? { kind: "pipeline", pipeline, fields } : this.#fail("unclosed left paren");
    }
    if (/^[:=,]/.test(this.#peek())) this.#unexpected();
    const token = this.#next();
    const value = this.#constant(token);
    if (value !== undefined) return { kind: "constant", value, fields: [] };
    const [name = "", ...fields] = token === "." ? [] : token.split(".");
    if (name === "") return { kind: "dot", fields };
    if (name.startsWith("$")) return { kind: "variable", name, fields };
    this.#calls.set(name, this.#line);
    return { kind: "function", name, fields };
  }

  #constant(token: string): unknown {
    if (/^["`]/.test(token)) return this.#unquote(token);
    if (token.startsWith("'")) return this.#unquote(token).codePointAt(0);
    if (!/^[+-]?\.?\d/.test(token)) return constants.get(token);
    const number = Number(token.replaceAll("_", "").replace(/^0(?=\d+$)/, "0o"));
    if (Number.isNaN(number)) this.#fail(`bad number syntax: "${token}"`);
    return /^[^x]*[.e]/i.test(token) || !Number.isInteger(number) ? number : BigInt(number);
  }

  #unquote(token: string): string {
    if (token.startsWith("`")) return token.slice(1, -1);
    return token.slice(1, -1).replaceAll(/\\(x[\da-f]{2}|u[\da-f]{4}|[0-7]{3}|.)/gi, (_, escape: string) => {
      if (escape.length > 1)
        return String.fromCharCode(Number(/^\d/.test(escape) ? `0o${escape}` : `0x${escape.slice(1)}`));
      return (
        "\u0007\b\f\n\r\t\v\\\"'"["abfnrtv\\\"'".indexOf(escape)] ?? this.#fail(`invalid escape sequence in ${token}`)
      );
    });
  }

  #peek(): string {
    return this.#tokens.at(-1) ?? "";
  }

  #next(): string {
    return this.#tokens.pop() ?? "";
  }

  #accept<T extends string>(...tokens: T[]): T | undefined {
    return tokens.includes(this.#peek() as T) ? (this.#next() as T) : undefined;
  }

  #checkDepth(depth: number): void {
    if (depth > maxDepth) this.#fail(`more than ${maxDepth} levels of nesting`);
  }

  #unexpected(): never {
    return this.#fail(`unexpected ${this.#peek() === "" ? "EOF" : `"${this.#peek()}"`}`);
  }

  #fail(reason: string): never {
    throw new TemplateError(this.#line, reason);
  }
}

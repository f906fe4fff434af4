import type { Cursor } from "./cursor.ts";
import { reportAt } from "./errors.ts";
import { parseHeredoc, parseQuoted } from "./parse-template.ts";
import { type HclExpression, type HclLoop, type HclStep, literal } from "./syntax.ts";
import { asNumeric } from "./values.ts";

/** Binary operators, from the lowest precedence to the highest. */
const precedence = [/\|\|/y, /&&/y, /[=!]=/y, /[<>]=?/y, /[+-]/y, /[*/%]/y];
const keywords = new Map([
  ["true", true],
  ["false", false],
  ["null", null],
]);
const dot = /\.(?!\.\.)/y;
const invalidFor = "Invalid 'for' expression";

/** A recursive-descent parser for the "Expressions" section of the HCL native syntax specification. */
export class ExpressionParser {
  readonly cursor: Cursor;

  constructor(cursor: Cursor) {
    this.cursor = cursor;
  }

  expression(): HclExpression {
    const { cursor } = this;
    const condition = this.#binary(0);
    if (!cursor.accept("?")) return condition;
    return cursor.nested(() => {
      const whenTrue = this.expression();
      cursor.expect(":", "Missing false expression in conditional");
      const whenFalse = this.expression();
      return { kind: "conditional", condition, whenTrue, whenFalse, range: cursor.rangeFrom(condition.range.start) };
    });
  }

  /** Parses what follows the keyword `for`. */
  loop(): HclLoop {
    const { cursor } = this;
    const name = (): string => cursor.identifier() ?? cursor.fail(invalidFor, "Expected a variable name.");
    const first = name();
    const [keyName, valueName] = cursor.accept(",") ? [first, name()] : [undefined, first];
    if (!cursor.keyword("in")) cursor.fail(invalidFor, 'Expected "in".');
    return { keyName, valueName, collection: this.expression() };
  }

  term(): HclExpression {
    const { cursor } = this;
    const start = cursor.skip();
    if (cursor.accept('"')) return parseQuoted(this, start);
    if (cursor.accept("<<")) return parseHeredoc(this, start);
    if (cursor.accept("(")) return cursor.nested(() => this.#group(start), "space");
    if (cursor.accept("[")) return cursor.nested(() => this.#for(start, "]") ?? this.#tuple(start), "space");
    if (cursor.accept("{"))
      return (
        cursor.nested(() => this.#for(start, "}"), "space") ?? cursor.nested(() => this.#object(start), "separator")
      );
    const digits = cursor.match(/\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/y);
    if (digits !== undefined) {
      const range = cursor.rangeFrom(start);
      return literal(
        reportAt(range, "Invalid number literal", "Out of range", () => asNumeric(digits)),
        range,
      );
    }
    if (cursor.lookAhead(/['`‘’“”]/y)) cursor.fail("Invalid character", 'Strings need straight double quotes (").');
    const name = cursor.identifier() ?? cursor.fail("Invalid expression", "Expected the start of an expression.");
    if (cursor.accept("(")) return cursor.nested(() => this.#call(name, start), "space");
    const value = keywords.get(name);
    const range = cursor.rangeFrom(start);
    return value === undefined ? { kind: "variable", name, range } : literal(value, range);
  }

  #binary(level: number): HclExpression {
    const operators = precedence[level];
    if (operators === undefined) return this.#unary();
    let left = this.#binary(level + 1);
    for (let operator = this.cursor.match(operators); operator !== undefined; operator = this.cursor.match(operators)) {
      const right = this.#binary(level + 1);
      left = { kind: "binary", operator, left, right, range: this.cursor.rangeFrom(left.range.start) };
    }
    return left;
  }

  #unary(): HclExpression {
    const { cursor } = this;
    const start = cursor.skip();
    const operator = cursor.match(/[-!]/y);
    if (operator !== undefined)
      return { kind: "unary", operator, operand: cursor.nested(() => this.#unary()), range: cursor.rangeFrom(start) };
    const target = this.term();
    const steps = this.#steps();
    return steps.length === 0 ? target : { kind: "traversal", target, steps, range: cursor.rangeFrom(start) };
  }

  #steps(): HclStep[] {
    const { cursor } = this;
    const steps: HclStep[] = [];
    for (;;) {
      const start = cursor.skip();
      if (cursor.match(/\[\s*\*\s*\]/y)) {
        steps.push({ kind: "splat", steps: cursor.nested(() => this.#steps()), range: cursor.rangeFrom(start) });
      } else if (cursor.accept(".*")) {
        // The legacy splat applies only to the dotted steps that follow it.
        const dotted: HclStep[] = [];
        while (cursor.match(dot)) dotted.push(this.#dottedStep(cursor.offset - 1));
        steps.push({ kind: "splat", steps: dotted, range: cursor.rangeFrom(start) });
      } else if (cursor.match(dot)) {
        steps.push(this.#dottedStep(start));
      } else if (cursor.accept("[")) {
        const key = cursor.nested(() => this.expression(), "space");
        cursor.expect("]", "Missing close bracket on index");
        steps.push({ kind: "index", key, range: cursor.rangeFrom(start) });
      } else return steps;
    }
  }

  #dottedStep(start: number): HclStep {
    const { cursor } = this;
    const digits = cursor.match(/\d+/y);
    const name =
      digits ?? cursor.identifier() ?? cursor.fail("Invalid attribute name", "Expected a name after the dot.");
    const range = cursor.rangeFrom(start);
    return digits === undefined
      ? { kind: "attribute", name, range }
      : { kind: "index", key: literal(digits, range), range };
  }

  #group(start: number): HclExpression {
    const inner = this.expression();
    this.cursor.expect(")", "Unbalanced parentheses");
    return { kind: "group", inner, range: this.cursor.rangeFrom(start) };
  }

  #call(name: string, start: number): HclExpression {
    const { cursor } = this;
    const args: HclExpression[] = [];
    let expandLast = false;
    while (!expandLast && !cursor.sees(")")) {
      args.push(this.expression());
      expandLast = cursor.accept("...");
      if (!expandLast && !cursor.sees(")")) cursor.expect(",", "Missing argument separator");
    }
    cursor.expect(")", "Missing closing parenthesis");
    return { kind: "call", name, args, expandLast, range: cursor.rangeFrom(start) };
  }

  #tuple(start: number): HclExpression {
    const { cursor } = this;
    const items: HclExpression[] = [];
    while (!cursor.accept("]")) {
      items.push(this.expression());
      if (!cursor.sees("]")) cursor.expect(",", "Missing item separator");
    }
    return { kind: "tuple", items, range: cursor.rangeFrom(start) };
  }

  #object(start: number): HclExpression {
    const { cursor } = this;
    const entries: [HclExpression, HclExpression][] = [];
    for (cursor.skip(true); !cursor.accept("}"); cursor.skip(true)) {
      const key = this.expression();
      if (!cursor.accept(":")) cursor.expect("=", "Missing key/value separator");
      entries.push([bareKey(key), this.expression()]);
      if (!cursor.sees("}") && !cursor.accept("\n")) cursor.expect(",", "Missing attribute separator");
    }
    return { kind: "object", entries, range: cursor.rangeFrom(start) };
  }

  #for(start: number, close: "]" | "}"): HclExpression | undefined {
    const { cursor } = this;
    if (!cursor.keyword("for")) return undefined;
    const loop = this.loop();
    cursor.expect(":", invalidFor);
    const key = close === "}" ? this.expression() : undefined;
    if (key !== undefined) cursor.expect("=>", invalidFor);
    const value = this.expression();
    const isGrouped = key !== undefined && cursor.accept("...");
    const condition = cursor.keyword("if") ? this.expression() : undefined;
    cursor.expect(close, invalidFor);
    return { kind: "for", loop, key, value, isGrouped, condition, range: cursor.rangeFrom(start) };
  }
}

/** A bare word in the key position of an object is a string, not a reference. */
function bareKey(key: HclExpression): HclExpression {
  if (key.kind === "variable") return literal(key.name, key.range);
  return key.kind === "literal" && key.value === null ? literal("null", key.range) : key;
}

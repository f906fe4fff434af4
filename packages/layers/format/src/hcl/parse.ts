import { Cursor } from "./cursor.ts";
import { formatRange, HclError } from "./errors.ts";
import { ExpressionParser } from "./parse-expression.ts";
import type { HclAttribute, HclBlock, HclBody, HclExpression, HclRange } from "./syntax.ts";

/** Parses a file in HCL's native syntax. Throws an {@link HclError} at the first error. */
export function parseHcl(text: string, source: string): HclBody {
  const cursor = new Cursor(text, source);
  return parseBody(cursor, cursor.rangeFrom(0), () => cursor.isAtEnd());
}

/** Parses a single expression, such as the value of a variable on a command line. */
export function parseHclExpression(text: string, source: string): HclExpression {
  const cursor = new Cursor(text, source);
  return cursor.nested(() => {
    const expression = new ExpressionParser(cursor).expression();
    if (!cursor.isAtEnd()) cursor.fail("Extra characters after expression", "Expected the end of the input.");
    return expression;
  }, "space");
}

function parseBody(cursor: Cursor, range: HclRange, acceptEnd: () => boolean): HclBody {
  const attributes = new Map<string, HclAttribute>();
  const blocks: HclBlock[] = [];
  for (cursor.skip(true); !acceptEnd(); cursor.skip(true)) {
    if (cursor.isAtEnd()) throw new HclError(range, "Unclosed configuration block", "This block has no closing brace.");
    const item = parseItem(cursor);
    if ("body" in item) blocks.push(item);
    else addAttribute(attributes, item);
    if (cursor.accept("\n") || cursor.isAtEnd()) continue;
    if ("body" in item) cursor.fail("Missing newline after block definition", "Expected the end of the line.");
    const summary = cursor.sees(",") ? "Unexpected comma after argument" : "Missing newline after argument";
    cursor.fail(summary, "Write each argument on its own line.");
  }
  return { attributes, blocks, range };
}

function addAttribute(attributes: Map<string, HclAttribute>, attribute: HclAttribute): void {
  const { name, range } = attribute;
  const previous = attributes.get(name);
  if (previous !== undefined)
    throw new HclError(
      range,
      "Attribute redefined",
      `The argument "${name}" was already set at ${formatRange(previous.range)}.`,
    );
  attributes.set(name, attribute);
}

function parseItem(cursor: Cursor): HclAttribute | HclBlock {
  const start = cursor.skip();
  if (cursor.sees('"')) cursor.fail("Invalid argument name", "Argument names must not be quoted.");
  const name = cursor.identifier() ?? cursor.fail("Argument or block definition required", "Expected a name.");
  const range = cursor.rangeFrom(start);
  if (cursor.accept("=")) return { name, expression: new ExpressionParser(cursor).expression(), range };
  const labels: string[] = [];
  for (let label = parseLabel(cursor); label !== undefined; label = parseLabel(cursor)) labels.push(label);
  if (cursor.accept("{")) return { type: name, labels, body: cursor.nested(() => parseBlockBody(cursor)), range };
  if (labels.length > 0) cursor.fail("Invalid block definition", 'Expected "{" on the line of the block header.');
  throw new HclError(range, "Argument or block definition required", `Expected "=" or "{" after "${name}".`);
}

function parseLabel(cursor: Cursor): string | undefined {
  if (!cursor.sees('"')) return cursor.identifier();
  const label = new ExpressionParser(cursor).term();
  if (label.kind === "literal") return label.value as string;
  throw new HclError(label.range, "Invalid string literal", "A block label cannot contain template sequences.");
}

function parseBlockBody(cursor: Cursor): HclBody {
  const range = cursor.rangeFrom(cursor.offset - 1);
  if (cursor.sees("\n") || cursor.sees("}") || cursor.isAtEnd())
    return parseBody(cursor, range, () => cursor.accept("}"));
  const item = parseItem(cursor);
  const rule = "A single-line block holds one argument and ends on the same line.";
  if ("body" in item) throw new HclError(item.range, "Argument definition required", rule);
  if (!cursor.accept("}")) cursor.fail("Invalid single-argument block definition", rule);
  return { attributes: new Map([[item.name, item]]), blocks: [], range };
}

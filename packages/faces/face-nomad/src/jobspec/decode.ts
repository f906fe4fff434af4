import type { PlainValue } from "@revoada/fabric";
import {
  checkBody,
  evaluateAs,
  expandBlocks,
  type HclBodySchema,
  HclError,
  type HclExpression,
  type ScopedBlock,
} from "@revoada/format/hcl";
import { requiredArgument } from "@revoada/format/internal/hcl";
import { anyMap, type ApiObject, type Field, type Schema, type ValueType } from "./schema.ts";

/** Evaluates a block to the API object that its schema describes. */
export function decodeBlock(block: ScopedBlock, schema: Schema): ApiObject {
  const children = expandBlocks(block.body, block.scope);
  checkBody({ ...block.body, blocks: children }, bodySchema(schema));
  const entries = Object.entries(schema.fields).map(
    ([key, field]) => [key, decodeField(field, block, children)] as const,
  );
  return schema.finish(Object.fromEntries(entries), block);
}

/** The only block of a type, if there is one. */
export function atMostOne([first, second]: readonly ScopedBlock[]): ScopedBlock | undefined {
  if (second !== undefined) throw duplicate(second);
  return first;
}

function duplicate({ type, range }: ScopedBlock): HclError {
  return new HclError(range, `Duplicate ${type} block`, `Only one ${type} block is allowed.`);
}

function bodySchema({ fields }: Schema): HclBodySchema {
  const attributes: string[] = [];
  const blocks: Record<string, number> = {};
  for (const field of Object.values(fields)) {
    if (field.kind === "argument" || (field.kind === "map" && field.allowsArgument)) attributes.push(field.name);
    if (field.kind === "map") blocks[field.name] = 0;
    if ("schema" in field)
      blocks[field.name] = Object.values(field.schema.fields).filter(({ kind }) => kind === "label").length;
  }
  return { attributes, blocks };
}

function decodeField(field: Field, { labels, body, scope }: ScopedBlock, children: readonly ScopedBlock[]): PlainValue {
  if (field.kind === "label") return labels[0] ?? "";
  if (field.kind === "constant") return field.value;
  const blocks = children.filter(({ type }) => type === field.name);
  if (field.kind === "argument" || field.kind === "map") {
    const isRequired = field.kind === "argument" && field.isRequired;
    const expression = isRequired ? requiredArgument(body, field.name) : body.attributes.get(field.name)?.expression;
    const block = atMostOne(blocks);
    if (expression === undefined) return block === undefined ? field.type.zero : decodeMap(block, field.type);
    if (block !== undefined) throw duplicate(block);
    return evaluateAs(expression, scope, field.type.convert);
  }
  if (field.kind === "block") atMostOne(blocks);
  const objects = blocks.map((block) => decodeBlock(block, field.schema));
  if (field.kind === "block" || objects.length === 0) return objects[0] ?? null;
  return field.kind === "blocks"
    ? objects
    : Object.fromEntries(objects.map((object) => [object["Name"] as string, object]));
}

/** Drivers expect the layout of HCL1, in which every nested block, label and object literal is wrapped in a list. */
function decodeMap({ body, scope }: ScopedBlock, type: ValueType): ApiObject {
  const entries: [string, PlainValue][] = [];
  // Converts entry by entry, so that an error points at its argument.
  const add = (name: string, expression: HclExpression): void => {
    const convert = (value: PlainValue): PlainValue =>
      type.convert({ [name]: expression.kind === "object" ? [value] : value });
    entries.push(...Object.entries(evaluateAs(expression, scope, convert) as ApiObject));
  };
  for (const [name, { expression }] of body.attributes) add(name, expression);
  for (const [name, blocks] of Map.groupBy(expandBlocks(body, scope), (block) => block.type)) {
    const value = blocks.map((block) =>
      block.labels.reduceRight<ApiObject>((inner, label) => ({ [label]: [inner] }), decodeMap(block, anyMap)),
    );
    add(name, { kind: "literal", value, range: blocks[0]?.range ?? body.range });
  }
  return Object.fromEntries(entries);
}

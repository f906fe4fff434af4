import type { PlainValue } from "@revoada/fabric";
import { HclError } from "./errors.ts";
import { evaluateAs } from "./evaluate.ts";
import { type HclScope, withVariable } from "./scope.ts";
import type { HclBlock, HclBody, HclExpression } from "./syntax.ts";
import { asList, asString, elementsOf } from "./values.ts";

/** A block with the scope to evaluate it in, which holds the iterators of enclosing dynamic blocks. */
export interface ScopedBlock extends HclBlock {
  readonly scope: HclScope;
}

/** The arguments that a body may have, and its block types with their number of labels. */
export interface HclBodySchema {
  readonly attributes: readonly string[];
  readonly blocks: Readonly<Record<string, number>>;
}

/** Throws an {@link HclError} for an argument, block or label that the schema does not allow. */
export function checkBody({ attributes, blocks }: HclBody, schema: HclBodySchema): void {
  for (const { name, range } of attributes.values()) {
    if (schema.attributes.includes(name)) continue;
    const hint = Object.hasOwn(schema.blocks, name) ? ' It is a block: remove the "=".' : "";
    throw new HclError(range, "Unsupported argument", `An argument named "${name}" is not expected here.${hint}`);
  }
  for (const { type, labels, range } of blocks) {
    const expected = Object.hasOwn(schema.blocks, type) ? schema.blocks[type] : undefined;
    if (expected === undefined) {
      const hint = schema.attributes.includes(type) ? ' It is an argument: add a "=".' : "";
      throw new HclError(range, "Unsupported block type", `Blocks of type "${type}" are not expected here.${hint}`);
    }
    if (labels.length === expected) continue;
    const summary = labels.length < expected ? `Missing name for ${type}` : `Extraneous label for ${type}`;
    throw new HclError(range, summary, `A ${type} block takes ${expected} label(s).`);
  }
}

/** The expression of an argument that must be present. */
export function requiredArgument(body: HclBody, name: string): HclExpression {
  const attribute = body.attributes.get(name);
  if (attribute === undefined)
    throw new HclError(body.range, "Missing required argument", `The argument "${name}" is required.`);
  return attribute.expression;
}

/** The blocks of a body, with each `dynamic` block replaced by the blocks that it generates. */
export function expandBlocks(body: HclBody, scope: HclScope): readonly ScopedBlock[] {
  // Callers build an object for every block, even an empty one.
  scope.budget.spend(30, body.range);
  return body.blocks.flatMap((block) => (block.type === "dynamic" ? expandDynamic(block, scope) : { ...block, scope }));
}

function expandDynamic({ labels: [type, ...extra], body, range }: HclBlock, outer: HclScope): ScopedBlock[] {
  checkBody(body, { attributes: ["for_each", "iterator", "labels"], blocks: { content: 0 } });
  const [content] = body.blocks;
  if (type === undefined || extra.length > 0 || content === undefined || body.blocks.length > 1)
    throw new HclError(range, "Invalid dynamic block", 'A dynamic block takes one label and one "content" block.');
  const iterator = body.attributes.get("iterator")?.expression;
  if (iterator !== undefined && iterator.kind !== "variable")
    throw new HclError(iterator.range, "Invalid dynamic iterator name", "Expected a name without quotes.");
  const names = body.attributes.get("labels")?.expression;
  const elements = evaluateAs(requiredArgument(body, "for_each"), outer, elementsOf, "Invalid dynamic for_each value");
  return elements.map(([key, value]) => {
    const scope = withVariable(outer, iterator?.name ?? type, { key, value });
    const labels = names === undefined ? [] : evaluateAs(names, scope, asStrings, "Invalid dynamic block label");
    return { type, labels, body: content.body, range, scope };
  });
}

function asStrings(value: PlainValue): readonly string[] {
  return asList(value).map(asString);
}

import type { PlainValue } from "@revoada/fabric";
import { expandBlocks, type ScopedBlock } from "./body.ts";
import { HclError } from "./errors.ts";
import { evaluateHcl } from "./evaluate.ts";
import { parseHcl } from "./parse.ts";
import type { HclScope } from "./scope.ts";
import type { HclBody } from "./syntax.ts";
import type { HclObject } from "./values.ts";
import { declarationBlocks, fileScope, type HclOptions } from "./variables.ts";

/**
 * Evaluates a file without a schema, to the layout of `hcl2json`: `a "b" { c = 1 }` becomes `{ a: { b: [{ c: 1 }] } }`.
 * Declarations of variables and locals are used and left out of the result.
 */
export function hclToJson(text: string, source: string, options: HclOptions = {}): HclObject {
  const file = parseHcl(text, source);
  const blocks = file.blocks.filter(({ type }) => !Object.hasOwn(declarationBlocks, type));
  return bodyToJson({ ...file, blocks }, fileScope(file, options));
}

export function bodyToJson(body: HclBody, scope: HclScope): HclObject {
  const entries = Array.from(
    body.attributes,
    ([name, { expression }]) => [name, evaluateHcl(expression, scope)] as const,
  );
  for (const [type, blocks] of Map.groupBy(expandBlocks(body, scope), (block) => block.type)) {
    const conflict =
      body.attributes.get(type) ?? blocks.find(({ labels }) => labels.length !== blocks[0]?.labels.length);
    if (conflict !== undefined)
      throw new HclError(
        conflict.range,
        "Inconsistent blocks",
        `Every "${type}" must be a block with the same number of labels.`,
      );
    entries.push([type, nestByLabel(blocks, 0)]);
  }
  return Object.fromEntries(entries);
}

function nestByLabel(blocks: readonly ScopedBlock[], depth: number): PlainValue {
  if (blocks[0]?.labels.length === depth) return blocks.map(({ body, scope }) => bodyToJson(body, scope));
  const groups = Map.groupBy(blocks, ({ labels }) => labels[depth] ?? "");
  return Object.fromEntries(Array.from(groups, ([label, group]) => [label, nestByLabel(group, depth + 1)]));
}

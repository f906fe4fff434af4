/** Rewrites comprehension macros that the CEL library lacks. */
import type { ASTNode } from "@marcbachmann/cel-js";

/** Replaces `matches`: the library's own cannot be overridden and may backtrack exponentially. */
export const matchFunction = "matchesPattern";

type Macro = (receiver: string, args: readonly string[]) => string;

/** Binds the variables of a two-variable comprehension. */
const named = ([key, value]: readonly string[], expression: string | undefined): string =>
  `cel.bind(${key}, entry_.key, cel.bind(${value}, entry_.value, ${expression}))`;

const overEntries =
  (loop: string): Macro =>
  (receiver, args) =>
    `entriesOf_(${receiver}).${loop}(entry_, ${args
      .slice(2)
      .map((part) => named(args, part))
      .join(", ")})`;

const listOf = overEntries("map");
const mergedMap: Macro = (receiver, args) => `mergedMap_(${listOf(receiver, args)})`;
const keyedMap: Macro = (receiver, args) => mergedMap(receiver, [...args.slice(0, -1), `{${args[0]}: ${args.at(-1)}}`]);

const ifPresent =
  (wrap: (value: string) => string): Macro =>
  (receiver, [name, expression = ""]) =>
    `cel.bind(optional_, ${receiver}, optional_.hasValue() ? ${wrap(`cel.bind(${name}, optional_.value(), ${expression})`)} : optional.none())`;

/** By name and number of arguments. */
const macros: ReadonlyMap<string, Macro> = new Map<string, Macro>([
  ["all/3", overEntries("all")],
  ["exists/3", overEntries("exists")],
  ["existsOne/3", overEntries("exists_one")],
  ["existsOne/2", (receiver, [name, test]) => `(${receiver}).exists_one(${name}, ${test})`],
  ["transformList/3", listOf],
  ["transformList/4", listOf],
  ["transformMap/3", keyedMap],
  ["transformMap/4", keyedMap],
  ["transformMapEntry/3", mergedMap],
  ["transformMapEntry/4", mergedMap],
  ["optMap/2", ifPresent((value) => `optional.of(${value})`)],
  ["optFlatMap/2", ifPresent((value) => value)],
  ["matches/1", (receiver, [pattern]) => `(${receiver}).${matchFunction}(${pattern})`],
]);

const loops = /^(all|exists|exists_?one|map|filter|transform\w+)$/i;

/** The child nodes, in source order. */
export function partsOf(args: unknown): readonly ASTNode[] {
  if (Array.isArray(args)) return args.flatMap(partsOf);
  return typeof args === "object" && args !== null && "op" in args ? [args as ASTNode] : [];
}

/** True for a comprehension. */
export function isLoop(node: ASTNode): boolean {
  return node.op === "rcall" && loops.test(node.args[0]);
}

/** The source of an expression with its macros expanded. */
export function expandMacros(node: ASTNode): string {
  if (node.op === "rcall") {
    const [name, receiver, args] = node.args;
    const macro = macros.get(`${name}/${args.length}`);
    if (macro !== undefined) return macro(expandMacros(receiver), args.map(expandMacros));
  }
  let text = "";
  let at = node.start;
  for (const part of partsOf(node.args)) {
    text += node.input.slice(at, part.start) + expandMacros(part);
    at = part.end;
  }
  return text + node.input.slice(at, node.end);
}

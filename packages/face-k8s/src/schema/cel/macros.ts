/** Rewrites comprehension macros that the CEL library lacks. */
import type { ASTNode } from "@marcbachmann/cel-js";

/** Replaces `matches`: the library's own cannot be overridden and may backtrack exponentially. */
export const matchFunction = "matchesPattern";

/** Replaces `duration`: the library's own rejects "0". */
export const durationFunction = "duration_";

/** Wraps what a comprehension iterates over, so that its length counts towards the cost limit. */
export const meterFunction = "metered_";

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
  ["sortBy/2", (receiver, [name, key]) => `sortedValues_(${receiver}.map(${name}, [dyn(${key}), dyn(${name})]))`],
  ["matches/1", (receiver, [pattern]) => `(${receiver}).${matchFunction}(${pattern})`],
]);

/** Functions with a qualified name. Each is registered under its last part and an underscore. */
const namespaced: ReadonlySet<string> = new Set(["lists.range", "strings.quote"]);

const loops = /^(all|exists|exists_?one|map|filter|sort(By)?|distinct|flatten|transform\w+)$/i;

/** The child nodes, in source order. */
export function partsOf(args: unknown): readonly ASTNode[] {
  if (Array.isArray(args)) return args.flatMap(partsOf);
  return typeof args === "object" && args !== null && "op" in args ? [args as ASTNode] : [];
}

const listed = (nodes: readonly ASTNode[]): string => nodes.map(expandMacros).join(", ");

function expandMethod(name: string, receiver: ASTNode, args: readonly ASTNode[]): string {
  if (receiver.op === "id" && namespaced.has(`${receiver.args}.${name}`)) return `${name}_(${listed(args)})`;
  const target = loops.test(name) ? `${meterFunction}(${expandMacros(receiver)})` : expandMacros(receiver);
  const macro = macros.get(`${name}/${args.length}`);
  return macro?.(target, args.map(expandMacros)) ?? `${target}.${name}(${listed(args)})`;
}

const isFieldPath = (node: ASTNode): boolean =>
  node.op === "id" || ((node.op === "." || node.op === ".?") && isFieldPath(node.args[0]));

function expandCall(name: string, args: readonly ASTNode[]): string {
  const [first, ...rest] = args;
  // The library's `has` accepts only field paths, not `has(list[0].field)`.
  if (name === "has" && rest.length === 0 && first?.op === "." && !isFieldPath(first))
    return `cel.bind(operand_, ${expandMacros(first.args[0])}, has(operand_.${first.args[1]}))`;
  if (name === "duration") return `${durationFunction}(${listed(args)})`;
  return name === "matches" && first !== undefined ? expandMethod(name, first, rest) : `${name}(${listed(args)})`;
}

/** Prints an expression with its macros expanded and every operation in parentheses. */
export function expandMacros(node: ASTNode): string {
  if (node.op === "value") return `(${node.input.slice(node.start, node.end)})`;
  if (node.op === "id") return node.args;
  if (node.op === "." || node.op === ".?") return `${expandMacros(node.args[0])}${node.op}${node.args[1]}`;
  if (node.op === "call") return expandCall(...node.args);
  if (node.op === "rcall") return expandMethod(...node.args);
  if (node.op === "list") return `[${listed(node.args)}]`;
  if (node.op === "map") return `{${node.args.map((entry) => entry.map(expandMacros).join(": ")).join(", ")}}`;
  return printOperation(node.op, partsOf(node.args).map(expandMacros));
}

function printOperation(operator: string, [first, second, third]: readonly string[]): string {
  if (operator.startsWith("[")) return `${first}${operator.slice(0, -1)}${second}]`;
  if (operator === "?:") return `(${first} ? ${second} : ${third})`;
  return second === undefined ? `(${operator.charAt(0)}${first})` : `(${first} ${operator} ${second})`;
}

/** Rewrites comprehension macros that the CEL library lacks. */
import type { ASTNode } from "@marcbachmann/cel-js";
import { fieldName, optionalEntry } from "./syntax.ts";

/** Replaces `matches`: the library's own cannot be overridden and may backtrack exponentially. */
export const matchFunction = "matchesPattern";

/** Replaces `duration`: the library's own rejects "0". */
export const durationFunction = "duration_";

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
const namespaced: ReadonlySet<string> = new Set([
  "lists.range",
  "optional.ofNonZeroValue",
  "optional.unwrap",
  "strings.quote",
]);

/** Methods that are registered with an underscore, because the library's own count UTF-16 units or convert more than ASCII. */
const replaced: ReadonlySet<string> = new Set(["indexOf", "lastIndexOf", "substring", "lowerAscii", "upperAscii"]);

const loops = /^(all|exists|exists_?one|map|filter|sort(By)?|distinct|flatten|transform\w+)$/i;

/** The child nodes, in source order. */
export function partsOf(args: unknown): readonly ASTNode[] {
  if (Array.isArray(args)) return args.flatMap(partsOf);
  return typeof args === "object" && args !== null && "op" in args ? [args as ASTNode] : [];
}

const listed = (nodes: readonly ASTNode[]): string => nodes.map(expandMacros).join(", ");

/** Functions that take time in proportion to their receiver, or to their only argument. */
const scans =
  /^(contains|(lastI|i)ndexOf|split|join|replace|format|trim|(lower|upper)Ascii|substring|charAt|find(All)?|sum|min|max|slice|reverse|is[A-Z]\w+|url|quantity|semver|string|bytes|int|double)$/;

const countNodes = (nodes: readonly ASTNode[]): number =>
  nodes.reduce((count, node) => count + 1 + countNodes(partsOf(node.args)), 0);

/** Prints the main operand of a function so that its size is charged. An iteration costs more with a larger body. */
function chargedOperand(name: string, operand: ASTNode, args: readonly ASTNode[]): string {
  const text = expandMacros(operand);
  if (loops.test(name)) return `iterated_(${text}, ${4 + countNodes(args)})`;
  if (name === "size") return `counted_(${text})`;
  return scans.test(name) ? `scanned_(${text})` : text;
}

function expandMethod(name: string, receiver: ASTNode, args: readonly ASTNode[]): string {
  if (receiver.op === "id" && namespaced.has(`${receiver.args}.${name}`)) return `${name}_(${listed(args)})`;
  const target = chargedOperand(name, receiver, args);
  const macro = macros.get(`${name}/${args.length}`);
  return (
    macro?.(target, args.map(expandMacros)) ?? `${target}.${name}${replaced.has(name) ? "_" : ""}(${listed(args)})`
  );
}

function expandCall(name: string, args: readonly ASTNode[]): string {
  const [first, ...rest] = args;
  // The library's `has` accepts only field paths, and no optionals.
  if (name === "has" && rest.length === 0 && (first?.op === "." || first?.op === ".?"))
    return `hasField_(${expandMacros(first.args[0])}, ${JSON.stringify(fieldName(first.args[1]))})`;
  if (name === "duration") return `${durationFunction}(${listed(args)})`;
  if (first !== undefined && rest.length === 0) return `${name}(${chargedOperand(name, first, rest)})`;
  return name === "matches" && first !== undefined ? expandMethod(name, first, rest) : `${name}(${listed(args)})`;
}

function printList(items: readonly ASTNode[]): string {
  if (!items.some(optionalEntry)) return `[${listed(items)}]`;
  const optionals = items.map((item) => {
    const optional = optionalEntry(item);
    return optional === undefined ? `optional.of(${expandMacros(item)})` : expandMacros(optional);
  });
  return `unwrap_([${optionals.join(", ")}])`;
}

function printMap(entries: readonly (readonly [ASTNode, ASTNode])[]): string {
  const pair = (entry: readonly ASTNode[]): string => entry.map(expandMacros).join(": ");
  if (!entries.some(([key]) => optionalEntry(key))) return `{${entries.map(pair).join(", ")}}`;
  const maps = entries.map(([key, value]) => {
    const optional = optionalEntry(key);
    return optional === undefined ? `{${pair([key, value])}}` : `optionalEntry_(${listed([optional, value])})`;
  });
  return `mergedMap_([${maps.join(", ")}])`;
}

function printField(operator: "." | ".?", owner: ASTNode, name: string): string {
  if (fieldName(name) === name) return `${expandMacros(owner)}${operator}${name}`;
  return `${expandMacros(owner)}[${operator.slice(1)}${JSON.stringify(fieldName(name))}]`;
}

/** The library's `==` knows neither optionals nor unordered lists. It is kept for literals other than null, which it checks at compile time. */
function needsEquality(operands: readonly ASTNode[]): boolean {
  return operands.every((operand) => operand.op !== "value" || operand.args === null);
}

/** The library's `+` only concatenates. It is kept where a literal rules out a list of type `set` or `map` on the left. */
function mayMerge(node: ASTNode): boolean {
  if (node.op === "+") return mayMerge(node.args[0]) && node.args[1].op !== "value";
  return node.op !== "value" && node.op !== "list";
}

/** Prints an expression with its macros expanded and every operation in parentheses. */
export function expandMacros(node: ASTNode): string {
  if (node.op === "value") return `(${node.input.slice(node.start, node.end)})`;
  if (node.op === "id") return node.args === "optional_type" ? "type(optional.none())" : node.args;
  if (node.op === "." || node.op === ".?") return printField(node.op, ...node.args);
  if (node.op === "call") return expandCall(...node.args);
  if (node.op === "rcall") return expandMethod(...node.args);
  if (node.op === "list") return printList(node.args);
  if (node.op === "map") return printMap(node.args);
  if ((node.op === "==" || node.op === "!=") && needsEquality(node.args))
    return `(${node.op === "!=" ? "!" : ""}equals_(${listed(node.args)}))`;
  if (node.op === "+" && mayMerge(node)) return `scanned_(plus_(${listed(node.args)}))`;
  if (node.op === "in") return `(${expandMacros(node.args[0])} in scanned_(${expandMacros(node.args[1])}))`;
  const operation = printOperation(node.op, partsOf(node.args).map(expandMacros));
  return node.op === "+" ? `scanned_(${operation})` : operation;
}

function printOperation(operator: string, [first, second, third]: readonly string[]): string {
  if (operator.startsWith("[")) return `${first}${operator.slice(0, -1)}${second}]`;
  if (operator === "?:") return `(${first} ? ${second} : ${third})`;
  return second === undefined ? `(${operator.charAt(0)}${first})` : `(${first} ${operator} ${second})`;
}

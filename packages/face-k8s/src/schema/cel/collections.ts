/** Kubernetes' CEL libraries for lists, sets and strings. */
import type { Environment } from "@marcbachmann/cel-js";
import { equal } from "../../api/object.ts";
import { matchFunction } from "./macros.ts";
import { compilePattern, matchesPattern } from "./patterns.ts";

type Comparable = bigint | number | string | boolean | Date;

function sum(list: readonly (bigint | number)[]): bigint | number {
  const isWhole = list.every((item) => typeof item === "bigint");
  if (isWhole) return list.reduce((total, item) => total + item, 0n);
  return list.reduce<number>((total, item) => total + Number(item), 0);
}

function extreme(list: readonly Comparable[], isBetter: (one: Comparable, best: Comparable) => boolean): Comparable {
  const [first, ...rest] = list;
  if (first === undefined) throw new Error("the list is empty");
  return rest.reduce((best, item) => (isBetter(item, best) ? item : best), first);
}

/** Equality of CEL values, in which integers are bigints. */
function isEqual(one: unknown, other: unknown): boolean {
  return one === other || equal(one, other);
}

function findAll(text: string, pattern: string, limit: number): string[] {
  const matcher = compilePattern(pattern).matcher(text);
  const found: string[] = [];
  while (found.length < limit && matcher.find()) found.push(matcher.group() ?? "");
  return found;
}

/** Formats one argument of `format`. */
function formatValue(value: unknown, verb: string): string {
  if (Array.isArray(value)) return `[${value.map((item) => formatValue(item, verb)).join(", ")}]`;
  if (verb === "x" && typeof value === "bigint") return value.toString(16);
  if (verb === "f" || verb === "e") return Number(value).toFixed(6);
  return value instanceof Date ? value.toISOString() : String(value);
}

function format(template: string, values: readonly unknown[]): string {
  let next = 0;
  return template.replaceAll(/%(?:(%)|(?:\.\d+)?([sdfexXbo]))/g, (_, percent: string | undefined, verb: string) => {
    if (percent !== undefined) return "%";
    next += 1;
    return formatValue(values[next - 1], verb);
  });
}

/** Holds the functions of sets: `sets.contains(a, b)`. */
class SetFunctions {
  readonly name = "sets";
}

function containsAll(list: readonly unknown[], wanted: readonly unknown[]): boolean {
  return wanted.every((item) => list.some((one) => isEqual(one, item)));
}

function replaceSome(text: string, from: string, to: string, limit: bigint): string {
  if (limit < 0n) return text.split(from).join(to);
  let [left, at, result] = [Number(limit), 0, ""];
  for (let next = text.indexOf(from); next >= 0 && left > 0; left -= 1) {
    result += text.slice(at, next) + to;
    at = next + from.length;
    next = text.indexOf(from, Math.max(at, next + 1));
  }
  return result + text.slice(at);
}

type Entry = Readonly<{ key: unknown; value: unknown }>;

/** The index and value pairs of a list, or the entries of a map. */
function entriesOf(value: unknown): readonly Entry[] {
  if (Array.isArray(value)) return value.map((item: unknown, index) => ({ key: BigInt(index), value: item }));
  const entries = value instanceof Map ? [...value] : Object.entries(value as object);
  return entries.map(([key, item]: [unknown, unknown]) => ({ key, value: item }));
}

/** Merges maps. */
function mergedMap(maps: readonly object[]): unknown {
  const merged = new Map<unknown, unknown>();
  for (const { key, value } of maps.flatMap(entriesOf)) {
    if (merged.has(key)) throw new Error(`insert failed: key ${String(key)} already exists`);
    merged.set(key, value);
  }
  return [...merged.keys()].every((key) => typeof key === "string") ? Object.fromEntries(merged) : merged;
}

export function addCollections(environment: Environment): void {
  addLists(environment);
  addTexts(environment);
  addSets(environment);
}

function addLists(environment: Environment): void {
  environment
    .registerFunction("list<dyn>.sum(): dyn", sum)
    .registerFunction("list<dyn>.min(): dyn", (list: Comparable[]) => extreme(list, (one, best) => one < best))
    .registerFunction("list<dyn>.max(): dyn", (list: Comparable[]) => extreme(list, (one, best) => one > best))
    .registerFunction("list<dyn>.isSorted(): bool", (list: Comparable[]) =>
      list.every((item, index) => index === 0 || (list[index - 1] as Comparable) <= item),
    )
    .registerFunction("list<dyn>.indexOf(dyn): int", (list: unknown[], wanted: unknown) =>
      BigInt(list.findIndex((item) => isEqual(item, wanted))),
    )
    .registerFunction("list<dyn>.lastIndexOf(dyn): int", (list: unknown[], wanted: unknown) =>
      BigInt(list.findLastIndex((item) => isEqual(item, wanted))),
    )
    .registerFunction("entriesOf_(dyn): list<dyn>", entriesOf)
    .registerFunction("mergedMap_(list<dyn>): dyn", mergedMap);
}

function addTexts(environment: Environment): void {
  environment
    .registerFunction(`string.${matchFunction}(string): bool`, (text: string, pattern: string) =>
      matchesPattern(pattern, text),
    )
    .registerFunction(
      "string.find(string): string",
      (text: string, pattern: string) => findAll(text, pattern, 1)[0] ?? "",
    )
    .registerFunction("string.findAll(string): list<string>", (text: string, pattern: string) =>
      findAll(text, pattern, Infinity),
    )
    .registerFunction("string.findAll(string, int): list<string>", (text: string, pattern: string, limit: bigint) =>
      findAll(text, pattern, limit < 0n ? Infinity : Number(limit)),
    )
    .registerFunction("string.charAt(int): string", (text: string, index: bigint) => text.charAt(Number(index)))
    .registerFunction("string.replace(string, string): string", (text: string, from: string, to: string) =>
      text.split(from).join(to),
    )
    .registerFunction("string.replace(string, string, int): string", replaceSome)
    .registerFunction("string.format(list<dyn>): string", format);
}

function addSets(environment: Environment): void {
  environment
    .registerType("SetFunctions", { ctor: SetFunctions, fields: {} })
    .registerConstant("sets", "SetFunctions", new SetFunctions())
    .registerFunction(
      "SetFunctions.contains(list<dyn>, list<dyn>): bool",
      (_: unknown, list: unknown[], wanted: unknown[]) => containsAll(list, wanted),
    )
    .registerFunction(
      "SetFunctions.equivalent(list<dyn>, list<dyn>): bool",
      (_: unknown, one: unknown[], other: unknown[]) => containsAll(one, other) && containsAll(other, one),
    )
    .registerFunction(
      "SetFunctions.intersects(list<dyn>, list<dyn>): bool",
      (_: unknown, one: unknown[], other: unknown[]) =>
        one.some((item) => other.some((wanted) => isEqual(item, wanted))),
    );
}

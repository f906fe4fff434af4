/** Kubernetes' CEL libraries for lists and sets. */
import { type Environment, Optional } from "@marcbachmann/cel-js";
import { spend } from "@revoada/format";
import { equal } from "../../api/object.ts";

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

/** Equality of CEL values, in which integers are bigints. Times and durations have no fields, and compare as numbers. */
function isEqual(one: unknown, other: unknown): boolean {
  return one === other || equal(one?.valueOf(), other?.valueOf());
}

/** Holds the functions of sets: `sets.contains(a, b)`. */
class SetFunctions {
  readonly name = "sets";
}

function memberOf(list: readonly unknown[]): (item: unknown) => boolean {
  spend(4 * list.length);
  const members = new Set(list.map((one) => one?.valueOf()));
  return (item) => {
    spend(2);
    return members.has(item?.valueOf()) || (typeof item === "object" && list.some((one) => isEqual(one, item)));
  };
}

function containsAll(list: readonly unknown[], wanted: readonly unknown[]): boolean {
  return wanted.every(memberOf(list));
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
  addListExtensions(environment);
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
    .registerFunction("list<dyn>.indexOf_(dyn): int", (list: unknown[], wanted: unknown) =>
      BigInt(list.findIndex((item) => isEqual(item, wanted))),
    )
    .registerFunction("list<dyn>.lastIndexOf_(dyn): int", (list: unknown[], wanted: unknown) =>
      BigInt(list.findLastIndex((item) => isEqual(item, wanted))),
    )
    .registerFunction("entriesOf_(dyn): list<dyn>", entriesOf)
    .registerFunction("mergedMap_(list<dyn>): dyn", mergedMap);
}

const maxRange = 100_000n;

function compare(one: Comparable, other: Comparable): number {
  return one < other ? -1 : Number(one > other);
}

function range(length: bigint): readonly bigint[] {
  if (length > maxRange) throw new Error(`a range of ${length} items exceeds the limit of ${maxRange}`);
  spend(4 * Math.max(0, Number(length)));
  return Array.from({ length: Number(length) }, (_, index) => BigInt(index));
}

function slice(list: readonly unknown[], start: bigint, end: bigint): readonly unknown[] {
  if (start < 0n || start > end || end > list.length)
    throw new Error(`cannot slice(${start}, ${end}) a list of ${list.length} items`);
  return list.slice(Number(start), Number(end));
}

function distinct(list: readonly unknown[]): readonly unknown[] {
  return [...new Set(list)].filter(
    (item, index, items) => typeof item !== "object" || items.findIndex((other) => isEqual(item, other)) === index,
  );
}

function addListExtensions(environment: Environment): void {
  const itemAt = (index: number) => (list: unknown[]) =>
    list.length === 0 ? Optional.none() : Optional.of(list.at(index));
  environment
    .registerFunction("range_(int): list<int>", range)
    .registerFunction("list<dyn>.first(): optional<dyn>", itemAt(0))
    .registerFunction("list<dyn>.last(): optional<dyn>", itemAt(-1))
    .registerFunction("list<dyn>.slice(int, int): list<dyn>", slice)
    .registerFunction("list<dyn>.distinct(): list<dyn>", distinct)
    .registerFunction("list<dyn>.reverse(): list<dyn>", (list: unknown[]) => list.toReversed())
    .registerFunction("list<dyn>.flatten(): list<dyn>", (list: unknown[]) => list.flat())
    .registerFunction("list<dyn>.flatten(int): list<dyn>", (list: unknown[], depth: bigint) => list.flat(Number(depth)))
    .registerFunction("list<dyn>.sort(): list<dyn>", (list: Comparable[]) => list.toSorted(compare))
    .registerFunction("sortedValues_(list<dyn>): list<dyn>", (pairs: [key: Comparable, value: unknown][]) =>
      pairs.toSorted(([one], [other]) => compare(one, other)).map(([, value]) => value),
    );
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
      (_: unknown, one: unknown[], other: unknown[]) => one.some(memberOf(other)),
    );
}

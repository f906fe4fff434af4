import type { PlainValue } from "@revoada/fabric";
import { HclValueError } from "../errors.ts";
import { elementAt } from "../evaluate.ts";
import { applyOperator } from "../operators.ts";
import { bytesPerStep, hclFunction, type HclFunction, variadic } from "../scope.ts";
import {
  asInteger,
  asList,
  asNumber,
  asObject,
  asString,
  canonicalJson,
  checkResultSize,
  distinct,
  elementsOf,
  fieldOf,
  isList,
  setOf,
  sortedEntries,
  unify,
} from "../values.ts";

const maxRangeLength = 1024;

export const collectionFunctions: Readonly<Record<string, HclFunction>> = {
  chunklist: hclFunction((list, size) => chunks(unify(asList(list)), asInteger(size))),
  coalesce: variadic(1, (values) => unify(values).find((value) => value !== null) ?? fail("all arguments are null")),
  coalescelist: variadic(
    1,
    (lists) => lists.find((list) => asList(list ?? []).length > 0) ?? fail("all lists are empty"),
  ),
  compact: hclFunction((list) =>
    asList(list)
      .filter((item) => item !== null && item !== "")
      .map(asString),
  ),
  concat: variadic(1, (lists) => lists.flatMap(asList)),
  contains: hclFunction((list, value) => asList(list).map(canonicalJson).includes(canonicalJson(value))),
  distinct: hclFunction((list) => distinct(asList(list))),
  element: hclFunction((list, index) => {
    const items = asList(list);
    return items.length === 0 ? fail("the list is empty") : (items.at(asInteger(index) % items.length) ?? null);
  }),
  flatten: hclFunction((list) => flatten(asList(list))),
  // Nomad's `index` selects an element. Terraform's searches for one.
  index: hclFunction(elementAt),
  keys: hclFunction((map) => Object.keys(asObject(map)).sort()),
  length: hclFunction((collection) => elementsOf(collection).length),
  lookup: hclFunction((map, key, fallback) => {
    const value = fieldOf(asObject(map), asString(key));
    return value === undefined ? fallback : value;
  }),
  merge: variadic(0, (maps) => Object.fromEntries(maps.flatMap((map) => Object.entries(asObject(map ?? {}))))),
  range: { minArguments: 1, maxArguments: 3, call: (args) => range(args.map(asNumber)) },
  setintersection: variadic(1, (sets) => setOf(sets.map(asList).reduce(intersection))),
  setproduct: variadic(2, (sets) => sets.map((set) => unify(asList(set))).reduce(product, [[]])),
  setunion: variadic(1, (sets) => setOf(sets.flatMap(asList))),
  slice: hclFunction((list, start, end) => slice(asList(list), asInteger(start), asInteger(end))),
  sort: hclFunction((list) => asList(list).map(asString).sort()),
  values: hclFunction((map) => sortedEntries(asObject(map)).map(([, value]) => value)),
  zipmap: hclFunction((keys, values) => {
    if (asList(keys).length !== asList(values).length) fail("the numbers of keys and values differ");
    return Object.fromEntries(asList(keys).map((key, index) => [asString(key), elementAt(values, index)]));
  }),
};

type List = readonly PlainValue[];

function fail(reason: string): never {
  throw new HclValueError(reason);
}

function chunks(items: List, size: number): List {
  if (size < 0) fail("the size must not be negative");
  return [...Map.groupBy(items, (_, index) => (size === 0 ? 0 : Math.floor(index / size))).values()];
}

function flatten(items: List): List {
  return items.flatMap((item) => (isList(item) ? flatten(item) : [item]));
}

function range(args: readonly number[]): List {
  const [start = 0, end = 0, step = end < start ? -1 : 1] = args.length === 1 ? [0, ...args] : args;
  if (step === 0 || (end - start) / step < 0) fail("the step must lead from the start to the end");
  const values: number[] = [];
  for (let value = start; step > 0 ? value < end : value > end; value = asNumber(applyOperator("+", value, step)))
    if (values.push(value) > maxRangeLength) fail(`the range has more than ${maxRangeLength} values`);
  return values;
}

function intersection(left: List, right: List): List {
  const present = new Set(right.map(canonicalJson));
  return left.filter((item) => present.has(canonicalJson(item)));
}

function product(rows: readonly List[], items: List, column: number): readonly List[] {
  checkResultSize(rows.length * items.length * (column + 1) ** 2 * bytesPerStep);
  return rows.flatMap((row) => items.map((item) => [...row, item]));
}

function slice(items: List, start: number, end: number): List {
  if (start < 0 || start > end || end > items.length)
    fail(`${start} to ${end} is out of range for ${items.length} elements`);
  return items.slice(start, end);
}

/** The parts of CEL's optional types that the library lacks, and the operations that must know of optionals. */
import { type Environment, Optional } from "@marcbachmann/cel-js";
import { afford } from "./cost.ts";

function isPlainMap(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && [Object.prototype, null].includes(Object.getPrototypeOf(value));
}

function asOptional(value: unknown): Optional {
  if (value instanceof Optional) return value;
  throw new Error("no such overload: expected an optional");
}

function unwrap(list: readonly unknown[]): readonly unknown[] {
  return list.map(asOptional).flatMap((item) => (item.hasValue() ? [item.value()] : []));
}

/** Go's zero time, which is the zero value of a timestamp. */
const zeroTimeMs = Date.parse("0001-01-01T00:00:00Z");

function isZero(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return !value && !Number.isNaN(value);
  if (value instanceof Date) return value.getTime() === zeroTimeMs;
  if (value instanceof Map) return value.size === 0;
  if (Array.isArray(value) || value instanceof Uint8Array) return value.length === 0;
  // Durations and unsigned integers have a numeric value.
  return isPlainMap(value) ? Object.keys(value).length === 0 : Number(value) === 0;
}

function hasField(value: unknown, name: string): boolean {
  if (value instanceof Optional) return value.hasValue() && hasField(value.value(), name);
  if (value instanceof Map) return value.has(name);
  return isPlainMap(value) && Object.hasOwn(value, name) && value[name] !== undefined;
}

/** The lists of type `set` and `map`. The latter have the names of their key fields. */
const unordered = new WeakMap<readonly unknown[], readonly string[] | undefined>();

/** A text that is the same for equal values, to sort them by. */
function keyOf(value: unknown): string {
  if (!afford(20)) return "";
  if (typeof value !== "object" || value === null) return String(value);
  // Times and durations have no fields, but a numeric value.
  if (value.valueOf() !== value) return keyOf(value.valueOf());
  const parts = Object.entries(value).map(([name, item]) => `${Array.isArray(value) ? "" : name}:${keyOf(item)}`);
  return `{${parts.toSorted().join()}}`;
}

/** Marks a list as one of type `set`, or with `keys` of type `map`: it equals its permutations, and `+` merges into it. */
export function markUnordered(list: readonly unknown[], keys?: readonly string[]): readonly unknown[] {
  unordered.set(list, keys);
  return list;
}

type Equality = (one: unknown, other: unknown) => boolean;

function areEqualLists(one: readonly unknown[], other: readonly unknown[], equals: Equality): boolean {
  if (one.length !== other.length) return false;
  const isOrdered = !unordered.has(one) && !unordered.has(other);
  const inOrder = (list: readonly unknown[]): readonly unknown[] =>
    isOrdered
      ? list
      : list
          .map((item) => ({ item, key: keyOf(item) }))
          .sort((first, second) => (first.key < second.key ? -1 : Number(first.key > second.key)))
          .map(({ item }) => item);
  const others = inOrder(other);
  return inOrder(one).every((item, index) => equals(item, others[index]));
}

/** Values of different types are unequal. `library` compares the values that contain no others. */
function equalityOver(library: Equality): Equality {
  const equals: Equality = (one, other) => {
    if (!afford(1) || one === other) return true;
    if (typeof one === "bigint" && typeof other === "bigint") return false;
    if (one === null || other === null || typeof one === "string" || typeof one === "boolean") return false;
    if (one instanceof Optional || other instanceof Optional) {
      if (!(one instanceof Optional && other instanceof Optional)) return false;
      return one.hasValue() === other.hasValue() && (!one.hasValue() || equals(one.value(), other.value()));
    }
    if (Array.isArray(one)) return Array.isArray(other) && areEqualLists(one, other, equals);
    if (!isPlainMap(one) || !isPlainMap(other)) return library(one, other);
    const keys = Object.keys(one);
    const otherCount = Object.keys(other).length;
    if (!afford(keys.length + otherCount) || keys.length !== otherCount) return false;
    return keys.every((key) => Object.hasOwn(other, key) && equals(one[key], other[key]));
  };
  return equals;
}

/** The left list decides. A set gains the items that it lacks; in a map list, an item also replaces the one with its keys. */
function joinedLists(one: readonly unknown[], other: readonly unknown[], equals: Equality): readonly unknown[] {
  if (!afford(0)) return [];
  if (!unordered.has(one)) return [...one, ...other];
  const keys = unordered.get(one);
  const identityOf = (item: unknown): unknown =>
    keys !== undefined && isPlainMap(item) ? keys.map((key) => item[key] ?? null) : item;
  const joined: unknown[] = [];
  const places = new Map<string, number[]>();
  for (const item of [...one, ...other]) {
    const identity = identityOf(item);
    const text = keyOf(identity);
    const candidates = places.get(text) ?? [];
    const place = candidates.find((index) => equals(identityOf(joined[index]), identity));
    if (place === undefined) places.set(text, [...candidates, joined.push(item) - 1]);
    else if (keys !== undefined) joined[place] = item;
  }
  return markUnordered(joined, keys);
}

/** One of the library's binary operators. It is compiled at its first use, when the environment is complete. */
function operatorOf(environment: Environment, operator: string): (one: unknown, other: unknown) => unknown {
  let evaluate: ((values: object) => unknown) | undefined;
  return (one, other) => {
    evaluate ??= environment
      .clone()
      .registerVariable("one", "dyn")
      .registerVariable("other", "dyn")
      .parse(`one ${operator} other`);
    return evaluate({ one, other });
  };
}

export function addOptionals(environment: Environment): void {
  const compare = operatorOf(environment, "==");
  const add = operatorOf(environment, "+");
  const equals = equalityOver((one, other) => {
    try {
      return compare(one, other) === true;
    } catch {
      // There is no overload for these two types.
      return false;
    }
  });
  environment
    .registerFunction("equals_(dyn, dyn): bool", equals)
    .registerFunction("plus_(dyn, dyn): dyn", (one: unknown, other: unknown) =>
      Array.isArray(one) && Array.isArray(other) ? joinedLists(one, other, equals) : add(one, other),
    )
    .registerFunction("type(optional<dyn>): dyn", () => "optional_type")
    .registerFunction("hasField_(dyn, string): bool", hasField)
    .registerFunction("ofNonZeroValue_(dyn): optional<dyn>", (value: unknown) =>
      isZero(value) ? Optional.none() : Optional.of(value),
    )
    .registerFunction("unwrap_(list<dyn>): list<dyn>", unwrap)
    .registerFunction("list<dyn>.unwrapOpt(): list<dyn>", unwrap)
    .registerFunction(
      "optionalEntry_(dyn, dyn): dyn",
      (key: unknown, value: unknown) => new Map(unwrap([value]).map((present) => [key, present])),
    );
}

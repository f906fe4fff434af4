import { spend } from "@revoada/format";
import { isMap, equal, type Json } from "../../api/object.ts";
import { FieldSet, type PathElement } from "./field-set.ts";
import { type MergeShape, shapeFor } from "./merge-shape.ts";
import { fieldElement, itemElement } from "./path-element.ts";

/** The differences between two versions of an object. */
export interface Comparison {
  readonly added: FieldSet;
  readonly modified: FieldSet;
  readonly removed: FieldSet;
}

/** True for null and for empty maps and lists. */
function isEmptyValue(value: unknown): boolean {
  if (value === null || value === undefined) return true;
  if (Array.isArray(value)) return value.length === 0;
  return typeof value === "object" && Object.keys(value).length === 0;
}

/** For fields that are always serialized, absent, null and empty are equal. */
function isSame(before: unknown, after: unknown): boolean {
  const isEmpty = (value: unknown): boolean => value === "" || value === 0 || value === false || isEmptyValue(value);
  if (before === null || after === null) return isEmpty(before) && isEmpty(after);
  return equal(before, after);
}

class Comparer {
  readonly added = new FieldSet();
  readonly modified = new FieldSet();
  readonly removed = new FieldSet();
  readonly #path: PathElement[] = [];

  compare(before: unknown, after: unknown, shape: MergeShape): void {
    const form = shapeFor(shape, after ?? before);
    const isWhole = form.kind === "leaf" || (isEmptyValue(before) && isEmptyValue(after));
    if (!isWhole && form.kind === "map") this.#maps(before, after, form);
    if (!isWhole && form.kind === "list") this.#lists(before, after, form);
    if (before === undefined) this.added.add(this.#path);
    else if (after === undefined) this.removed.add(this.#path);
    else if (isWhole && !isSame(before, after)) this.modified.add(this.#path);
  }

  #step(element: PathElement, before: unknown, after: unknown, shape: MergeShape): void {
    // Fast path: unchanged subtrees are often the same reference.
    if (before === after) return;
    // Also for sorting and encoding the field in `managedFields`.
    spend(60);
    this.#path.push(element);
    this.compare(before, after, shape);
    this.#path.pop();
  }

  #maps(before: unknown, after: unknown, shape: MergeShape & { readonly kind: "map" }): void {
    const left = isMap(before) ? before : {};
    const right = isMap(after) ? after : {};
    for (const key of new Set([...Object.keys(left), ...Object.keys(right)])) {
      const field = shape.named(key);
      const valueIn = (owner: unknown, map: Json): unknown =>
        map[key] ?? (owner !== undefined && field?.isAlwaysSerialized === true ? null : map[key]);
      this.#step(fieldElement(key), valueIn(before, left), valueIn(after, right), field?.shape ?? shape.element);
    }
  }

  #lists(before: unknown, after: unknown, shape: MergeShape & { readonly kind: "list" }): void {
    const left = byElement(before, shape);
    const right = byElement(after, shape);
    for (const element of new Set([...left.keys(), ...right.keys()])) {
      const ours = left.get(element) ?? [];
      const theirs = right.get(element) ?? [];
      // Duplicate items are owned as one.
      if (ours.length <= 1 && theirs.length <= 1) this.#step(element, ours[0], theirs[0], shape.element);
      else if (!equal(ours, theirs)) {
        const set = ours.length < 2 ? this.added : theirs.length < 2 ? this.removed : this.modified;
        set.add([...this.#path, element]);
      }
    }
  }
}

function byElement(
  list: unknown,
  shape: MergeShape & { readonly kind: "list" },
): ReadonlyMap<PathElement, readonly unknown[]> {
  return Array.isArray(list) ? Map.groupBy(list as unknown[], (item) => itemElement(shape, item)) : new Map();
}

/** Compares two states of an object, field by field. */
export function compareStates(before: Json, after: Json, shape: MergeShape): Comparison {
  const comparer = new Comparer();
  comparer.compare(before, after, shape);
  return comparer;
}

/** All fields that a configuration mentions. */
export function fieldsOf(configuration: unknown, shape: MergeShape): FieldSet {
  const set = new FieldSet();
  collect(configuration, shape, [], set);
  return set;
}

function collect(value: unknown, shape: MergeShape, path: readonly PathElement[], set: FieldSet): void {
  const form = shapeFor(shape, value);
  if (form.kind === "leaf") return set.add(path);
  if (form.kind === "list") {
    if (!Array.isArray(value)) return undefined;
    for (const item of value) {
      const below = [...path, itemElement(form, item)];
      collect(item, form.element, below, set);
      set.add(below);
    }
    return undefined;
  }
  for (const [key, item] of Object.entries(isMap(value) ? value : {})) {
    const field = form.named(key);
    const below = [...path, fieldElement(key)];
    collect(item, field?.shape ?? form.element, below, set);
    const isEmptyMap = isMap(item) && Object.keys(item).length === 0;
    if (item === null || isEmptyMap || field === undefined) set.add(below);
  }
  return undefined;
}

import { isMap, type Json } from "../../api/object.ts";
import { PatchInvalidError } from "../errors.ts";
import type { FieldSet, PathElement } from "./field-set.ts";
import { type MergeShape, shapeFor } from "./merge-shape.ts";
import { fieldElement, itemElement, showPath } from "./path-element.ts";

type ListShape = MergeShape & { readonly kind: "list" };
type MapShape = MergeShape & { readonly kind: "map" };

/**
 * Merges a configuration into an object without removing anything. Throws for duplicate list items in the
 * configuration.
 */
export function mergeValues(live: unknown, applied: unknown, shape: MergeShape): unknown {
  const form = shapeFor(shape, applied ?? live);
  if (applied === undefined) return live;
  if (form.kind === "map" && isMap(applied)) return mergeMaps(isMap(live) ? live : {}, applied, form);
  if (form.kind === "list" && Array.isArray(applied)) return mergeLists(Array.isArray(live) ? live : [], applied, form);
  return applied;
}

function mergeMaps(live: Json, applied: Json, shape: MapShape): Json {
  const result: Json = { ...live };
  for (const [key, value] of Object.entries(applied)) {
    result[key] = mergeValues(live[key], value, shape.named(key)?.shape ?? shape.element);
  }
  return result;
}

function appliedItems(list: readonly unknown[], shape: ListShape): ReadonlyMap<PathElement, unknown> {
  const items = new Map<PathElement, unknown>();
  for (const item of list) {
    const element = itemElement(shape, item);
    if (items.has(element)) throw new PatchInvalidError(`duplicate entries for key ${showPath([element])}`, 500);
    items.set(element, item);
  }
  return items;
}

/** The order of the configuration wins; items that only the object has keep their place between those that both have. */
function mergeLists(live: readonly unknown[], applied: readonly unknown[], shape: ListShape): readonly unknown[] {
  const wanted = appliedItems(applied, shape);
  const current = live.map((item) => [itemElement(shape, item), item] as const);
  const known = new Map(current);
  const shared = [...wanted.keys()].filter((element) => known.has(element));
  const result: unknown[] = [];
  let place = 0;
  const takeUnnamed = (next: PathElement | undefined): void => {
    for (; place < current.length; place += 1) {
      const [element, item] = current[place] as (typeof current)[number];
      if (!wanted.has(element)) result.push(item);
      else if (element === next) return;
    }
  };
  let nextShared = 0;
  for (const [element, item] of wanted) {
    takeUnnamed(shared[nextShared]);
    result.push(mergeValues(known.get(element), item, shape.element));
    if (element === shared[nextShared]) nextShared += 1;
  }
  takeUnnamed(undefined);
  return result;
}

/** Removes a set's fields recursively; undefined if nothing remains. */
export function removeFields(value: unknown, fields: FieldSet, shape: MergeShape): unknown {
  const form = shapeFor(shape, value);
  if (form.kind === "list" && Array.isArray(value)) {
    const left = value.flatMap((item: unknown) => removeItem(item, itemElement(form, item), fields, form.element));
    return left.length === 0 ? undefined : left;
  }
  if (form.kind !== "map" || !isMap(value)) return value;
  const result: Json = {};
  for (const [key, item] of Object.entries(value)) {
    const [left] = removeItem(item, fieldElement(key), fields, form.named(key)?.shape ?? form.element);
    if (left !== undefined) result[key] = left;
  }
  return Object.keys(result).length === 0 ? undefined : result;
}

function removeItem(item: unknown, element: PathElement, fields: FieldSet, shape: MergeShape): readonly unknown[] {
  if (fields.includes(element)) return [];
  const below = fields.below(element);
  const left = below === undefined ? item : removeFields(item, below, shape);
  return left === undefined ? [] : [left];
}

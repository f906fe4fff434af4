/**
 * Strategic merge patch, with the directives `$patch`, `$retainKeys`, `$setElementOrder` and
 * `$deleteFromPrimitiveList`.
 */
import { spend } from "@revoada/format";
import { stringifyJson } from "@revoada/utils";
import { apiTypes } from "../schema/api-types.ts";
import { isMap, type Json } from "../api/object.ts";
import type { FieldSchema, TypeReference } from "../schema/type-table.ts";
import { type Identify, orderElements } from "./element-order.ts";
import { PatchInvalidError } from "./errors.ts";

const patchDirective = "$patch";
const retainDirective = "$retainKeys";
const orderPrefix = "$setElementOrder/";
const deletePrefix = "$deleteFromPrimitiveList/";

/** Finds the type of a field; undefined if the type does not have it. */
type FindField = (name: string) => Pick<FieldSchema, "type" | "mergeKey"> | undefined;

function fieldsOf(type: TypeReference | undefined): FindField {
  if (type?.kind === "map") return () => ({ type: type.element });
  if (type?.kind !== "struct") return () => undefined;
  const { fields } = apiTypes.struct(type.name);
  return (name) => fields.get(name);
}

/** Strips nulls and directives from a patch value that has no counterpart in the object. */
function plainValue(value: unknown): unknown {
  if (Array.isArray(value)) {
    return value.filter((item) => !(isMap(item) && patchDirective in item)).map(plainValue);
  }
  if (!isMap(value)) return value;
  const result: Json = {};
  for (const [key, item] of Object.entries(value)) {
    const isDirective = key === retainDirective || key.startsWith(orderPrefix) || key.startsWith(deletePrefix);
    if (item === null || isDirective || (isMap(item) && patchDirective in item)) continue;
    result[key] = plainValue(item);
  }
  return result;
}

function keyOf(item: unknown, mergeKey: string): unknown {
  if (!isMap(item)) throw new PatchInvalidError(`expected a map, but received ${stringifyJson(item)}`, 500);
  const value = item[mergeKey];
  if (value !== undefined) return value;
  throw new PatchInvalidError(`map: ${stringifyJson(item)} does not contain declared merge key: ${mergeKey}`, 500);
}

function unknownDirective(directive: unknown, patch: Json): PatchInvalidError {
  return new PatchInvalidError(
    `unknown patch type: ${typeof directive === "string" ? directive : stringifyJson(directive)} in map: ${stringifyJson(patch)}`,
    500,
  );
}

/** Merges lists of maps by their merge key. Returns the merged list and the current one without what was deleted. */
function mergeMaps(
  current: readonly unknown[],
  patch: readonly unknown[],
  mergeKey: string,
  element: TypeReference,
): { readonly merged: readonly unknown[]; readonly kept: readonly unknown[] } {
  const deleted = new Set<unknown>();
  let isReplaced = false;
  const items: Json[] = [];
  for (const item of patch) {
    const directive = isMap(item) ? item[patchDirective] : undefined;
    if (directive === undefined) items.push(item as Json);
    else if (directive === "replace") isReplaced = true;
    else if (directive === "delete") deleted.add(keyOf(item, mergeKey));
    else throw unknownDirective(directive, item as Json);
  }
  if (isReplaced) return { merged: items.map(plainValue), kept: items };
  const kept = current.filter((one) => !deleted.has(keyOf(one, mergeKey)));
  const merged = [...kept];
  const places = new Map(kept.map((one, place) => [keyOf(one, mergeKey), place] as const).toReversed());
  const patched = new Set<unknown>();
  for (const item of items) {
    const key = keyOf(item, mergeKey);
    const place = places.get(key);
    if (place === undefined) places.set(key, merged.push(plainValue(item)) - 1);
    else {
      // Items with one key are merged one after the other, each into the whole result of those before it.
      if (patched.has(key)) spend(2 * stringifyJson(merged[place]).length);
      merged[place] = mergeMap(merged[place] as Json, item, element);
    }
    patched.add(key);
  }
  return { merged, kept };
}

/** The patch and directives for one list. */
interface ListPatch {
  readonly items: readonly unknown[] | undefined;
  readonly order: readonly unknown[] | undefined;
}

function mergeList(current: readonly unknown[], { items, order }: ListPatch, field: ReturnType<FindField>): unknown {
  const { mergeKey, type } = field ?? {};
  if (mergeKey === undefined || type?.kind !== "list") return items === undefined ? current : plainValue(items);
  const patch = items ?? [];
  if (mergeKey === "") {
    const merged = [...new Set([...current, ...patch])];
    return orderElements(merged, order ?? patch, current, (item) => item);
  }
  const identify: Identify = (item) => keyOf(item, mergeKey);
  const { merged, kept } = mergeMaps(current, patch, mergeKey, type.element);
  const wanted = order ?? patch.filter((item) => !(isMap(item) && patchDirective in item));
  return orderElements(merged, wanted, kept, identify);
}

/** Applies `$retainKeys`. */
function retained(current: Json, patch: Json): Json {
  const keys = patch[retainDirective];
  if (keys === undefined) return { ...current };
  if (!Array.isArray(keys)) throw new PatchInvalidError("invalid patch format of retainKeys", 400);
  const wanted = new Set<unknown>(keys);
  const isForeign = ([key, value]: [string, unknown]): boolean =>
    value !== null && !key.startsWith("$") && !wanted.has(key);
  if (Object.entries(patch).some(isForeign)) throw new PatchInvalidError("invalid patch format of retainKeys", 400);
  return Object.fromEntries(Object.entries(current).filter(([key]) => wanted.has(key)));
}

function listOf(value: unknown, directive: string): readonly unknown[] {
  if (Array.isArray(value)) return value;
  throw new PatchInvalidError(`invalid patch format of ${directive}`, 400);
}

function checkOrder({ items = [], order }: ListPatch, mergeKey: string | undefined): void {
  if (order === undefined || mergeKey === undefined || order.length === 0) return;
  const identify: Identify = (item) => (mergeKey === "" ? item : keyOf(item, mergeKey));
  const names = order.map(identify);
  let place = 0;
  for (const item of items) {
    if (isMap(item) && patchDirective in item) continue;
    place = names.indexOf(identify(item), place) + 1;
    if (place === 0) {
      const shown = `${stringifyJson(items)}\n doesn't match $setElementOrder list:\n${stringifyJson(order)}\n`;
      throw new PatchInvalidError(`The order in patch list:\n${shown}`, 500);
    }
  }
}

function mergeValue(
  current: unknown,
  patch: unknown,
  order: readonly unknown[] | undefined,
  field: ReturnType<FindField>,
): unknown {
  if (Array.isArray(current) && (Array.isArray(patch) || patch === undefined)) {
    const list: ListPatch = { items: patch, order };
    checkOrder(list, field?.mergeKey);
    return mergeList(current, list, field);
  }
  if (isMap(current) && isMap(patch)) return mergeMap(current, patch, field?.type);
  return isMap(patch) && patchDirective in patch ? undefined : plainValue(patch);
}

function mergeMap(current: Json, patch: Json, type: TypeReference | undefined): Json {
  const directive = patch[patchDirective];
  if (directive === "delete") return {};
  if (directive === "replace") {
    const { [patchDirective]: _, ...rest } = patch;
    return plainValue(rest) as Json;
  }
  if (directive !== undefined) throw unknownDirective(directive, patch);
  const findField = fieldsOf(type);
  const result = retained(current, patch);
  const orders = new Map<string, readonly unknown[]>();
  for (const [key, value] of Object.entries(patch)) {
    if (key.startsWith(orderPrefix)) orders.set(key.slice(orderPrefix.length), listOf(value, "setElementOrder list"));
    if (!key.startsWith(deletePrefix)) continue;
    const name = key.slice(deletePrefix.length);
    const deleted = new Set(listOf(value, "primitive list"));
    if (Array.isArray(result[name])) result[name] = result[name].filter((item) => !deleted.has(item));
  }
  const names = new Set([...orders.keys(), ...Object.keys(patch).filter((key) => !key.startsWith("$"))]);
  for (const name of names) {
    const value = patch[name];
    if (value === undefined && result[name] === undefined) continue;
    const next = value === null ? undefined : mergeValue(result[name], value, orders.get(name), findField(name));
    if (next === undefined) delete result[name];
    else result[name] = next;
  }
  return result;
}

/**
 * Applies a strategic merge patch to an object of a type in the tables, such as `apps.v1.Deployment`. Changes neither of
 * them. Throws {@link PatchInvalidError} for a directive that is malformed and an item without its merge key.
 */
export function strategicMergePatch(type: string, current: Json, patch: unknown): Json {
  if (!isMap(patch)) throw new PatchInvalidError("invalid JSON document", 400);
  return mergeMap(current, patch, { kind: "struct", name: type });
}

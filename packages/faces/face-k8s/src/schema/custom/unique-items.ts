import { stringifyJson } from "@revoada/utils";
import { duplicate, type FieldError } from "../../api/field-error.ts";
import { type CustomSchema, schemaOfField } from "../../schema/custom/custom-schema.ts";
import { equalityKey, isMap, type Json } from "../../api/object.ts";

/** An item's keys in a map list, or the item itself in a set. */
function identityOf(schema: CustomSchema, item: unknown): unknown {
  if (schema["x-kubernetes-list-type"] === "set") return item;
  const identity: Json = {};
  for (const key of schema["x-kubernetes-list-map-keys"] ?? []) {
    if (isMap(item) && item[key] !== undefined) identity[key] = item[key];
  }
  return identity;
}

function repeatedItems(schema: CustomSchema, list: readonly unknown[], path: string): readonly FieldError[] {
  const seen = new Set<string>();
  return list.flatMap((item, index) => {
    const identity = identityOf(schema, item);
    const key = stringifyJson(identity);
    if (!seen.has(key)) {
      seen.add(key);
      return [];
    }
    return [duplicate(`${path}[${index}]`, identity)];
  });
}

/** Finds duplicates in set and map lists. */
export function duplicateItemErrors(schema: CustomSchema, value: unknown, path = ""): readonly FieldError[] {
  if (Array.isArray(value)) {
    const { items, "x-kubernetes-list-type": type = "atomic" } = schema;
    const below =
      items === undefined ? [] : value.flatMap((item, index) => duplicateItemErrors(items, item, `${path}[${index}]`));
    return [...(type === "atomic" ? [] : repeatedItems(schema, value, path)), ...below];
  }
  if (!isMap(value)) return [];
  return Object.entries(value).flatMap(([key, item]) => {
    const field = schemaOfField(schema, key);
    return field === undefined ? [] : duplicateItemErrors(field, item, path === "" ? key : `${path}.${key}`);
  });
}

/** Returns a function that finds the item of `previous` with the same keys. Only map lists are correlated. */
export function previousItems(schema: CustomSchema, previous: unknown): (item: unknown) => unknown {
  const keys = schema["x-kubernetes-list-map-keys"];
  if (keys === undefined || !Array.isArray(previous)) return () => undefined;
  const keyOf = (item: Json): string => equalityKey(keys.map((key) => item[key]));
  const byKey = Map.groupBy(previous.filter(isMap), keyOf);
  return (item) => (isMap(item) ? byKey.get(keyOf(item))?.[0] : undefined);
}

/** Adds the fields that Kubernetes writes even when they are empty. Every read passes here, so only what lacks a field is copied. */
import { isMap, type Json } from "../api/object.ts";
import { apiTypes } from "./api-types.ts";
import { emptyScalar } from "./shape.ts";
import type { FieldSchema, TypeReference } from "./type-table.ts";

function holdsStructs(type: TypeReference): boolean {
  return type.kind === "list" || type.kind === "map" ? holdsStructs(type.element) : type.kind === "struct";
}

const incompleteFields = new Map<string, readonly FieldSchema[]>();

/** The fields of a struct that may be missing, or may hold something that is. */
function fieldsToCheck(name: string): readonly FieldSchema[] {
  let fields = incompleteFields.get(name);
  if (fields === undefined) {
    fields = [...apiTypes.struct(name).fields.values()].filter(({ always, type }) => always || holdsStructs(type));
    incompleteFields.set(name, fields);
  }
  return fields;
}

function completeValue(type: TypeReference, value: unknown): unknown {
  if (type.kind === "struct") return isMap(value) ? completeShape(type.name, value) : value;
  if (type.kind === "scalar" || type.element.kind === "scalar") return value;
  if (type.kind === "list") {
    if (!Array.isArray(value)) return value;
    const items = value.map((item: unknown) => completeValue(type.element, item));
    return items.every((item, index) => item === value[index]) ? value : items;
  }
  if (!isMap(value)) return value;
  const entries = Object.entries(value).map(([key, item]) => [key, completeValue(type.element, item)] as const);
  return entries.every(([key, item]) => item === value[key]) ? value : Object.fromEntries(entries);
}

/** Undefined where Go writes null, except for a required list, since generated clients refuse null there. */
function emptyValue({ type, always, pointer, required }: FieldSchema): unknown {
  if (!always || pointer) return undefined;
  if (type.kind === "struct") return completeShape(type.name, {});
  if (type.kind === "scalar") return emptyScalar(type.name) ?? undefined;
  return type.kind === "list" && required ? [] : undefined;
}

/** Completes a value of a table type, as with `status: {}` and `resources: {}`. The result shares all that was complete with `value`. */
export function completeShape(type: string, value: Json): Json {
  let result = value;
  for (const field of fieldsToCheck(type)) {
    const given = value[field.name];
    const complete = given === undefined || given === null ? emptyValue(field) : completeValue(field.type, given);
    if (complete === undefined || complete === given) continue;
    if (result === value) result = { ...value };
    result[field.name] = complete;
  }
  return result;
}

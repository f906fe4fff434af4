import { isMap } from "../api/object.ts";
import { apiTypes } from "./api-types.ts";
import { readScalar, wrongType } from "./scalars.ts";
import type { ScalarName, TypeReference } from "./type-table.ts";

function checkScalar(name: ScalarName, value: unknown, field: string): void {
  if ((name === "string" && typeof value === "string") || name.startsWith("JSONSchema")) return;
  readScalar(name as Parameters<typeof readScalar>[0], value, () => field);
}

function check(type: TypeReference, value: unknown, field: string): void {
  if (value === null || value === undefined) return;
  if (type.kind === "scalar") return checkScalar(type.name, value, field);
  if (type.kind === "list") {
    if (!Array.isArray(value)) throw wrongType(value, "list", () => field);
    for (const item of value) check(type.element, item, field);
    return;
  }
  if (!isMap(value)) throw wrongType(value, "map", () => field);
  const fields = type.kind === "struct" ? apiTypes.struct(type.name).fields : undefined;
  for (const key in value) {
    const inner = type.kind === "map" ? type.element : fields?.get(key)?.type;
    if (inner !== undefined) check(inner, value[key], key);
  }
}

/** Throws `K8S_BODY_INVALID` if a client in Go could not decode the value as a table type. Unlike `shapeBody`, it copies nothing. */
export function checkTypes(type: string, value: unknown): void {
  check({ kind: "struct", name: type }, value, type);
}

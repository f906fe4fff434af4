import { spend } from "@revoada/format";
import { type CustomSchema, schemaOfField } from "../../schema/custom/custom-schema.ts";
import { isMap, isNumeric, type Json } from "../../api/object.ts";
import { normalTime } from "../../schema/times.ts";
import { readSchemaDuration } from "../custom/formats.ts";
import { durationOf } from "./conversions.ts";
import { markUnordered } from "./optionals.ts";

const reserved = new Set(
  "true false null in as break const continue else for function if import let loop package namespace return var void while".split(
    " ",
  ),
);
const escapes: Readonly<Record<string, string>> = {
  __: "__underscores__",
  ".": "__dot__",
  "-": "__dash__",
  "/": "__slash__",
};

/** The names of a field in CEL. Escaping a reserved word is optional. */
export function ruleNames(name: string): readonly string[] {
  return reserved.has(name) ? [`__${name}__`, name] : [name.replaceAll(/__|[.\-/]/g, (part) => escapes[part] ?? part)];
}

function textValue(schema: CustomSchema | undefined, value: string): unknown {
  const format = schema?.format?.replaceAll("-", "");
  if (format === "datetime" && normalTime(value) !== undefined) return new Date(value);
  if (format === "date" && !Number.isNaN(Date.parse(value))) return new Date(value);
  const nanos = format === "duration" ? readSchemaDuration(value) : undefined;
  if (nanos !== undefined) return durationOf(nanos);
  return format === "byte" ? new Uint8Array(Buffer.from(value, "base64")) : value;
}

function listValue(schema: CustomSchema | undefined, list: readonly unknown[]): readonly unknown[] {
  const items = list.map((item) => ruleValue(schema?.items, item));
  if ((schema?.["x-kubernetes-list-type"] ?? "atomic") === "atomic") return items;
  return markUnordered(items, schema?.["x-kubernetes-list-map-keys"]?.flatMap(ruleNames));
}

/** Converts a value for CEL: integers become bigints, and field names are escaped. */
export function ruleValue(schema: CustomSchema | undefined, value: unknown): unknown {
  spend(4);
  if (typeof value === "string") return textValue(schema, value);
  if (isNumeric(value) && schema?.type === "number") return Number(value);
  if (typeof value === "number") return Number.isSafeInteger(value) ? BigInt(value) : value;
  if (Array.isArray(value)) return listValue(schema, value);
  if (!isMap(value)) return value;
  const result: Json = {};
  for (const [name, item] of Object.entries(value)) {
    const field = schema === undefined ? undefined : schemaOfField(schema, name);
    const isNamed = schema?.properties !== undefined && Object.hasOwn(schema.properties, name);
    // A field that is null counts as absent.
    if (isNamed && item === null) continue;
    const converted = ruleValue(field, item);
    for (const key of isNamed ? ruleNames(name) : [name]) result[key] = converted;
  }
  return result;
}

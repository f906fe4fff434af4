/**
 * Integers beyond 2^53 - 1 are a `bigint`. Releases before 0.4.0 stored the nearest double instead, which for the limits of an int64 is written as
 * ±9223372036854776000: no client in Go can decode that as an integer.
 */
import { doubleOf } from "@revoada/format";
import { isMap, type Json } from "../api/object.ts";
import { type CustomSchema, schemaOfField } from "../schema/custom/custom-schema.ts";

const maxInt64 = 2n ** 63n - 1n;
const minInt64 = -(2n ** 63n);

/** The only doubles in built-in kinds. They are part of a schema. */
const boundFields: ReadonlySet<string> = new Set(["maximum", "minimum", "multipleOf"]);
const boundSchema: CustomSchema = { type: "number" };

type Large = number | bigint;
type Convert = (value: Large, schema: CustomSchema | undefined) => Large;

/** True if a value holds a number beyond 2^53 - 1, of either type. */
function hasLargeNumber(value: unknown): boolean {
  if (typeof value === "number") return Math.abs(value) > Number.MAX_SAFE_INTEGER;
  if (typeof value !== "object" || value === null) return typeof value === "bigint";
  if (Array.isArray(value)) return value.some(hasLargeNumber);
  for (const key in value) {
    const item = (value as Json)[key];
    // Field sets are the larger part of most objects, and have no numbers.
    if (typeof item !== "string" && key !== "fieldsV1" && hasLargeNumber(item)) return true;
  }
  return false;
}

function converted(value: unknown, schema: CustomSchema | undefined, convert: Convert): unknown {
  if (typeof value === "bigint") return convert(value, schema);
  if (typeof value === "number") return Math.abs(value) > Number.MAX_SAFE_INTEGER ? convert(value, schema) : value;
  if (Array.isArray(value)) return value.map((item) => converted(item, schema?.items, convert));
  if (!isMap(value)) return value;
  const fields = Object.entries(value).map(([name, item]) => {
    const field = (schema && schemaOfField(schema, name)) ?? (boundFields.has(name) ? boundSchema : undefined);
    return [name, converted(item, field, convert)];
  });
  return Object.fromEntries(fields);
}

function convertLarge<Value extends Json>(object: Value, schema: CustomSchema | undefined, convert: Convert): Value {
  return hasLargeNumber(object) ? (converted(object, schema, convert) as Value) : object;
}

function isIntegerField(schema: CustomSchema | undefined): boolean {
  return schema?.type === "integer" || schema?.["x-kubernetes-int-or-string"] === true;
}

/** Where nothing says that it is a double, ±2^63 stands for a limit of int64. Clients that do expect a double read the same one. */
function restored(value: Large, schema: CustomSchema | undefined): Large {
  const exact = typeof value === "bigint" ? value : doubleOf(value);
  if (typeof exact === "bigint") return exact;
  const isInteger = isIntegerField(schema) || (schema?.type !== "number" && Math.abs(exact) === 2 ** 63);
  if (!isInteger) return exact;
  return exact < 0 ? minInt64 : maxInt64;
}

/** A stored object with its rounded integers as the nearest int64. `schema` is that of a custom resource. */
export function withRestoredIntegers<Value extends Json>(object: Value, schema: CustomSchema | undefined): Value {
  return convertLarge(object, schema, restored);
}

/** A client's object as it will be read, so that writing it again is no change. What an integer field cannot hold is left for validation to refuse. */
export function withNormalIntegers<Value extends Json>(object: Value, schema: CustomSchema | undefined): Value {
  return convertLarge(object, schema, (value, field) => (isIntegerField(field) ? value : restored(value, field)));
}

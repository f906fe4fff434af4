/** Validates values against an OpenAPI schema, with Kubernetes' messages. */
import { spend } from "@revoada/format";
import { stringifyJson } from "@revoada/utils";
import {
  fieldError,
  type FieldError,
  invalid,
  required,
  showValue,
  tooLong,
  tooMany,
  unsupported,
} from "../../api/field-error.ts";
import { type CustomSchema, schemaOfField } from "../../schema/custom/custom-schema.ts";
import { equal, equalityKey, isMap, isNumeric, type Json } from "../../api/object.ts";
import { hasFormat } from "./formats.ts";
import { matchesPattern } from "../cel/patterns.ts";
import { previousItems } from "./unique-items.ts";

type FieldErrors = readonly FieldError[];

/** The path of an error that concerns no single field. */
export const noPath = "<nil>";

function typeOf(value: unknown): string {
  if (value === null) return "null";
  if (Array.isArray(value)) return "array";
  // A whole number that is neither of these is beyond int64.
  if (isNumeric(value)) return typeof value === "bigint" || Number.isSafeInteger(value) ? "integer" : "number";
  return typeof value;
}

function shownPath(path: string): string {
  return path === "" ? noPath : path;
}

function breaks(path: string, value: unknown, rule: string): FieldError {
  return invalid(shownPath(path), value, `${path} in body ${rule}`);
}

function ofOtherType(path: string, types: string, found: unknown): FieldError {
  const detail = `${path} in body must be of type ${types}: ${stringifyJson(found)}`;
  return fieldError(shownPath(path), "type-invalid", `Invalid value: ${showValue(found)}: ${detail}`);
}

function typesOf(schema: CustomSchema): readonly string[] {
  if (schema["x-kubernetes-int-or-string"] === true) return ["integer", "string"];
  return schema.type === undefined ? [] : [schema.type];
}

function typeErrors(schema: CustomSchema, value: unknown, path: string): FieldErrors {
  const types = typesOf(schema);
  const found = typeOf(value);
  if (types.length === 0 || types.includes(found) || (found === "integer" && types.includes("number"))) return [];
  return found === "null" && schema.nullable === true ? [] : [ofOtherType(path, types.join(","), found)];
}

function textErrors(schema: CustomSchema, value: string, path: string): FieldErrors {
  const { minLength = 0, maxLength = Infinity, pattern, format } = schema;
  const length = /[\ud800-\udbff]/.test(value) ? [...value].length : value.length;
  // Kubernetes reports only the first of these.
  const bounds = [
    ...(length > maxLength ? [tooLong(path, maxLength)] : []),
    ...(length < minLength ? [breaks(path, value, `should be at least ${minLength} chars long`)] : []),
    ...(pattern === undefined || matchesPattern(pattern, value)
      ? []
      : [breaks(path, value, `should match '${pattern}'`)]),
  ];
  return [
    ...bounds.slice(0, 1),
    ...(format === undefined || hasFormat(value, format) ? [] : [ofOtherType(path, format, value)]),
  ];
}

function isMultiple(value: number | bigint, of: number | bigint): boolean {
  if (Number.isInteger(Number(value)) && Number.isInteger(Number(of)) && of > 0)
    return BigInt(value) % BigInt(of) === 0n;
  const quotient = Number(value) / Number(of);
  return Math.abs(quotient - Math.round(quotient)) < 1e-9;
}

function numberErrors(schema: CustomSchema, value: number | bigint, path: string): FieldErrors {
  const { minimum = -Infinity, maximum = Infinity, exclusiveMinimum, exclusiveMaximum, multipleOf } = schema;
  // Bounds are doubles. Comparing one with a bigint is exact.
  const isAbove = exclusiveMaximum === true ? value >= Number(maximum) : value > Number(maximum);
  const isBelow = exclusiveMinimum === true ? value <= Number(minimum) : value < Number(minimum);
  const orEqual = (isExclusive: boolean | undefined): string => (isExclusive === true ? "" : " or equal to");
  return [
    ...(isAbove ? [breaks(path, value, `should be less than${orEqual(exclusiveMaximum)} ${maximum}`)] : []),
    ...(isBelow ? [breaks(path, value, `should be greater than${orEqual(exclusiveMinimum)} ${minimum}`)] : []),
    ...(multipleOf === undefined || isMultiple(value, multipleOf)
      ? []
      : [breaks(path, value, `should be a multiple of ${multipleOf}`)]),
  ];
}

function enumErrors(schema: CustomSchema, value: unknown, path: string): FieldErrors {
  if (schema.enum === undefined || schema.enum.some((allowed) => equal(allowed, value))) return [];
  const known = schema.enum.map((allowed) => (typeof allowed === "string" ? allowed : stringifyJson(allowed)));
  return [unsupported(shownPath(path), value, known)];
}

function listErrors(schema: CustomSchema, value: readonly unknown[], path: string, previous: unknown): FieldErrors {
  const { items, minItems = 0, maxItems = Infinity, uniqueItems } = schema;
  const previousOf = previousItems(schema, previous);
  const inItems =
    items === undefined
      ? []
      : value.flatMap((item, index) => schemaErrors(items, item, `${path}[${index}]`, previousOf(item)));
  const isRepeated = uniqueItems === true && new Set(value.map(equalityKey)).size < value.length;
  return [
    ...inItems,
    ...(value.length < minItems ? [breaks(path, value.length, `should have at least ${minItems} items`)] : []),
    ...(value.length > maxItems ? [tooMany(path, value.length, maxItems)] : []),
    ...(isRepeated ? [breaks(path, "", "shouldn't contain duplicates")] : []),
  ];
}

function mapErrors(schema: CustomSchema, value: Json, path: string, previous: unknown): FieldErrors {
  const { minProperties = 0, maxProperties = Infinity, required: wanted = [], additionalProperties } = schema;
  const names = Object.keys(value);
  spend(2 * (names.length + wanted.length));
  const before = isMap(previous) ? previous : {};
  const placeOf = (name: string): string => (path === "" ? name : `${path}.${name}`);
  const inFields = names.flatMap((name) => {
    const field = schemaOfField(schema, name);
    if (field !== undefined) return schemaErrors(field, value[name], placeOf(name), before[name]);
    return additionalProperties === false ? [breaks(path, name, `${name} is a forbidden property`)] : [];
  });
  return [
    ...(names.length < minProperties
      ? [breaks(path, names.length, `should have at least ${minProperties} properties`)]
      : []),
    ...(names.length > maxProperties ? [tooMany(shownPath(path), names.length, maxProperties)] : []),
    ...inFields,
    ...wanted.filter((name) => value[name] === undefined).map((name) => required(placeOf(name))),
  ];
}

/** Validates schema alternatives, and reports the errors of the closest match. */
function alternativeErrors(schema: CustomSchema, value: unknown, path: string): FieldErrors {
  const { anyOf = [], oneOf = [], allOf = [], not } = schema;
  const general = (text: string): FieldError => invalid(noPath, "", `${JSON.stringify(path)} must ${text}`);
  const judge = (schemas: readonly CustomSchema[]): readonly FieldErrors[] =>
    schemas.map((one) => schemaErrors(one, value, path, undefined));
  const best = (results: readonly FieldErrors[]): FieldErrors =>
    results.toSorted((one, other) => one.length - other.length)[0] ?? [];
  const any = judge(anyOf);
  const one = judge(oneOf);
  const valid = one.filter((result) => result.length === 0).length;
  const all = judge(allOf).flat();
  return [
    ...(any.length > 0 && any.every((result) => result.length > 0)
      ? [general("validate at least one schema (anyOf)"), ...best(any)]
      : []),
    ...(one.length > 0 && valid === 0
      ? [general("validate one and only one schema (oneOf). Found none valid"), ...best(one)]
      : []),
    ...(valid > 1 ? [general(`validate one and only one schema (oneOf). Found ${valid} valid alternatives`)] : []),
    ...(all.length > 0 ? [general("validate all the schemas (allOf)"), ...all] : []),
    ...(not !== undefined && schemaErrors(not, value, path, undefined).length === 0
      ? [general("not validate the schema (not)")]
      : []),
  ];
}

/**
 * Validates a value. Values unchanged from `previous` are skipped, so that a stricter schema does not block updates.
 */
export function schemaErrors(schema: CustomSchema, value: unknown, path: string, previous: unknown): FieldErrors {
  if (previous !== undefined && equal(value, previous)) return [];
  spend(20 + (typeof value === "string" ? value.length / 8 : 0));
  const errors = typeErrors(schema, value, path);
  if (errors.length > 0 || value === null) return errors;
  return [
    ...alternativeErrors(schema, value, path),
    ...(typeof value === "string" ? textErrors(schema, value, path) : []),
    ...(isNumeric(value) ? numberErrors(schema, value, path) : []),
    ...enumErrors(schema, value, path),
    ...(Array.isArray(value) ? listErrors(schema, value, path, previous) : []),
    ...(isMap(value) ? mapErrors(schema, value, path, previous) : []),
  ];
}

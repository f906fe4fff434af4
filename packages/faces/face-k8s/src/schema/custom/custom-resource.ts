import { type FieldError, invalid } from "../../api/field-error.ts";
import type { CustomSchema } from "../../schema/custom/custom-schema.ts";
import type { Json } from "../../api/object.ts";
import { embeddedErrors } from "./embedded.ts";
import { hasRules, ruleErrors } from "./rules.ts";
import { noPath, schemaErrors } from "./schema-values.ts";
import { duplicateItemErrors } from "./unique-items.ts";

/** Error types that prevent CEL rules from running. */
const blocking = new Set<FieldError["fault"]>(["unsupported", "required", "too-long", "too-many", "type-invalid"]);

function newEmbeddedErrors(schema: CustomSchema, next: Json, previous: Json | undefined): readonly FieldError[] {
  const errors = embeddedErrors(schema, next);
  if (errors.length === 0) return errors;
  const known = new Set(embeddedErrors(schema, previous).map(({ path, text }) => `${path}: ${text}`));
  return errors.filter(({ path, text }) => !known.has(`${path}: ${text}`));
}

/**
 * Validates a custom resource: schema, duplicate items and CEL rules. Values unchanged from `previous` are not
 * revalidated (ratcheting).
 */
export function customResourceErrors(
  schema: CustomSchema,
  next: Json,
  previous: Json | undefined,
): readonly FieldError[] {
  const { apiVersion: _, kind: __, metadata: ___, ...fields } = schema.properties ?? {};
  const own = { ...schema, properties: fields };
  const errors = [
    ...schemaErrors(own, next, "", previous),
    ...duplicateItemErrors(own, next),
    ...newEmbeddedErrors(own, next, previous),
  ];
  if (!hasRules(schema)) return errors;
  if (!errors.some(({ fault }) => blocking.has(fault))) return [...errors, ...ruleErrors(schema, next, previous)];
  const text =
    "some validation rules were not checked because the object was invalid; correct the existing errors to complete validation";
  return [...errors, invalid(noPath, null, text)];
}

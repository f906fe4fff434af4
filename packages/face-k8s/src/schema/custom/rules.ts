/**
 * Evaluates the `x-kubernetes-validations` of a schema.
 */
import { Optional } from "@marcbachmann/cel-js";
import { duplicate, type FieldError, forbidden, required, showValue } from "../../api/field-error.ts";
import {
  type CustomSchema,
  resourceFields,
  schemaOfField,
  type ValidationRule,
} from "../../schema/custom/custom-schema.ts";
import { isMap, equal } from "../../api/object.ts";
import { describeFailure, ExpressionCompiler } from "../cel/expression.ts";
import { ruleValue } from "../cel/rule-values.ts";
import { noPath } from "./schema-values.ts";

/** Compiles rules over `self` and `oldSelf`. */
export const ruleCompiler: ExpressionCompiler = new ExpressionCompiler(["self", "oldSelf"]);

type FieldErrors = readonly FieldError[];

/** Whether a schema or anything below it has rules. */
export function hasRules(schema: CustomSchema): boolean {
  const { properties = {}, additionalProperties, items } = schema;
  return (
    (schema["x-kubernetes-validations"] ?? []).length > 0 ||
    Object.values(properties).some(hasRules) ||
    (isMap(additionalProperties) && hasRules(additionalProperties)) ||
    (items !== undefined && hasRules(items))
  );
}

function invalidValue(path: string, value: unknown, detail: string): FieldError {
  const shown = typeof value === "object" ? "" : ` ${showValue(value)}:`;
  return { path, fault: "invalid", text: `Invalid value:${shown} ${detail}` };
}

function textOf({ rule, message = "" }: ValidationRule): string {
  return message.trim() === "" ? rule.trim() : message.trim();
}

/** A failed rule's message; `messageExpression` takes precedence. */
function messageOf(rule: ValidationRule, values: Readonly<Record<string, unknown>>): string {
  if (rule.messageExpression !== undefined) {
    try {
      const text = ruleCompiler.compile(rule.messageExpression).evaluate(values);
      if (typeof text === "string" && text.trim() !== "" && !text.includes("\n")) return text;
    } catch {
      // Falls back to the static message.
    }
  }
  return (rule.message ?? "").trim() === "" ? `failed rule: ${textOf(rule)}` : textOf(rule);
}

function faultFor(rule: ValidationRule, path: string, value: unknown, detail: string): FieldError {
  const place = `${path}${(rule.fieldPath ?? "").replaceAll(/\['(.*?)'\]/g, ".$1")}`.replace(/^\./, "");
  if (rule.reason === "FieldValueForbidden") return forbidden(place, detail);
  if (rule.reason === "FieldValueRequired") return required(place, detail);
  if (rule.reason === "FieldValueDuplicate") return duplicate(place, value);
  return invalidValue(place, value, detail);
}

function judge(
  rule: ValidationRule,
  schema: CustomSchema,
  path: string,
  value: unknown,
  previous: unknown,
): FieldErrors {
  const about = (text: string): FieldErrors => [
    { path, fault: "invalid", text: `Invalid value: ${showValue(schema.type ?? "")}: ${text}` },
  ];
  try {
    const expression = ruleCompiler.compile(rule.rule);
    const isTransition = expression.variables.has("oldSelf");
    const isOptional = rule.optionalOldSelf === true;
    if (isTransition && previous === undefined && !isOptional) return [];
    // Ratcheting: unchanged values are not revalidated.
    if (!isTransition && previous !== undefined && equal(value, previous)) return [];
    const before = previous === undefined ? undefined : ruleValue(schema, previous);
    const oldSelf = isOptional ? (before === undefined ? Optional.none() : Optional.of(before)) : before;
    const values = { self: ruleValue(schema, value), oldSelf };
    if (expression.evaluate(values) === true) return [];
    return [faultFor(rule, path, value, messageOf(rule, values))];
  } catch (error) {
    const text = describeFailure(error);
    return about(text.startsWith("validation failed") ? text : `${text} evaluating rule: ${textOf(rule)}`);
  }
}

/** The previous item with the same keys. Only map lists are correlated. */
function previousItem(schema: CustomSchema, item: unknown, previous: unknown): unknown {
  const keys = schema["x-kubernetes-list-map-keys"];
  if (keys === undefined || !Array.isArray(previous) || !isMap(item)) return undefined;
  return previous.find((one) => isMap(one) && keys.every((key) => equal(one[key], item[key])));
}

/** Evaluates a schema's rules. `previous` is the value before an update. */
export function ruleErrors(
  schema: CustomSchema,
  value: unknown,
  previous: unknown,
  path: string = noPath,
): FieldErrors {
  if (value === null || value === undefined || !hasRules(schema)) return [];
  const own = (schema["x-kubernetes-validations"] ?? []).flatMap((rule) => judge(rule, schema, path, value, previous));
  const { items, properties = {} } = schema;
  if (Array.isArray(value)) {
    if (items === undefined) return own;
    const below = value.flatMap((item, index) =>
      ruleErrors(items, item, previousItem(schema, item, previous), `${path}[${index}]`),
    );
    return [...own, ...below];
  }
  if (!isMap(value)) return own;
  const below = Object.entries(value).flatMap(([name, item]) => {
    const field = schemaOfField(schema, name);
    if (field === undefined || (path === noPath && resourceFields.has(name))) return [];
    const isNamed = Object.hasOwn(properties, name);
    const place = path === noPath ? name : isNamed ? `${path}.${name}` : `${path}[${name}]`;
    return ruleErrors(field, item, isMap(previous) ? previous[name] : undefined, place);
  });
  return [...own, ...below];
}

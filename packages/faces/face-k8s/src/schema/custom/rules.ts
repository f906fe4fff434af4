/**
 * Evaluates the `x-kubernetes-validations` of a schema.
 */
import { Optional } from "@marcbachmann/cel-js";
import { spend } from "@revoada/format";
import {
  duplicate,
  fieldError,
  type FieldError,
  forbidden,
  invalid,
  required,
  showValue,
} from "../../api/field-error.ts";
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
import { previousItems } from "./unique-items.ts";

/** Compiles rules over `self` and `oldSelf`. */
export const ruleCompiler: ExpressionCompiler = new ExpressionCompiler(["self", "oldSelf"]);

type FieldErrors = readonly FieldError[];

const withRules = new WeakMap<CustomSchema, boolean>();

/** Whether a schema or anything below it has rules. */
export function hasRules(schema: CustomSchema): boolean {
  const { properties = {}, additionalProperties, items } = schema;
  const found =
    withRules.get(schema) ??
    ((schema["x-kubernetes-validations"] ?? []).length > 0 ||
      Object.values(properties).some(hasRules) ||
      (isMap(additionalProperties) && hasRules(additionalProperties)) ||
      (items !== undefined && hasRules(items)));
  withRules.set(schema, found);
  return found;
}

function invalidValue(path: string, value: unknown, detail: string): FieldError {
  const shown = typeof value === "object" ? "" : ` ${showValue(value)}:`;
  return fieldError(path, "invalid", `Invalid value:${shown} ${detail}`);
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

/** Evaluates the rules of one schema. They share the converted values. */
function ownErrors(schema: CustomSchema, path: string, value: unknown, previous: unknown): FieldErrors {
  let self: unknown, before: unknown, isUnchanged: boolean | undefined;
  return (schema["x-kubernetes-validations"] ?? []).flatMap((rule) => {
    spend(4);
    try {
      const expression = ruleCompiler.compile(rule.rule);
      const isTransition = expression.variables.has("oldSelf");
      const isOptional = rule.optionalOldSelf === true;
      if (isTransition && previous === undefined && !isOptional) return [];
      // Ratcheting: unchanged values are not revalidated.
      if (!isTransition && (isUnchanged ??= equal(value, previous))) return [];
      self ??= ruleValue(schema, value);
      before ??= ruleValue(schema, previous);
      const oldSelf = isOptional ? (before === undefined ? Optional.none() : Optional.of(before)) : before;
      const values = { self, oldSelf };
      return expression.evaluate(values) === true ? [] : [faultFor(rule, path, value, messageOf(rule, values))];
    } catch (error) {
      return [invalid(path, schema.type ?? "", `${describeFailure(error)} evaluating rule: ${textOf(rule)}`)];
    }
  });
}

/** Evaluates a schema's rules. `previous` is the value before an update. */
export function ruleErrors(
  schema: CustomSchema,
  value: unknown,
  previous: unknown,
  path: string = noPath,
): FieldErrors {
  if (value === null || value === undefined || !hasRules(schema)) return [];
  const own = ownErrors(schema, path, value, previous);
  const { items, properties = {} } = schema;
  if (Array.isArray(value)) {
    if (items === undefined) return own;
    const previousOf = previousItems(schema, previous);
    const below = value.flatMap((item, index) => ruleErrors(items, item, previousOf(item), `${path}[${index}]`));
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

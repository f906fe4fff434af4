/** Validates the CEL rules of a definition. */
import type { ASTNode } from "@marcbachmann/cel-js";
import { Budget } from "@revoada/format";
import { messageOf } from "@revoada/utils";
import { type FieldError, invalid, required, unsupported } from "../../api/field-error.ts";
import {
  type CustomSchema,
  resourceFields,
  schemaOfField,
  type ValidationRule,
} from "../../schema/custom/custom-schema.ts";
import { isMap } from "../../api/object.ts";
import { ruleNames } from "../cel/rule-values.ts";
import { fieldName } from "../cel/syntax.ts";
import { ruleCompiler } from "./rules.ts";

type FieldErrors = readonly FieldError[];

const reasons = ["FieldValueDuplicate", "FieldValueForbidden", "FieldValueInvalid", "FieldValueRequired"];

/** A field that a rule reads and that the schema does not have. */
class UndefinedFieldError extends Error {}

/** The schema of an expression's value; undefined if it is untyped. */
function readSchema(node: ASTNode, own: CustomSchema, isRoot: boolean): CustomSchema | undefined {
  if (node.op === "id") return node.args === "self" || node.args === "oldSelf" ? own : undefined;
  if (node.op !== "." && node.op !== ".?") return undefined;
  const owner = node.args[0];
  const name = fieldName(node.args[1]);
  const schema = readSchema(owner, own, isRoot);
  if (schema === undefined || schema.type !== "object" || schema["x-kubernetes-preserve-unknown-fields"] === true)
    return undefined;
  if (resourceFields.has(name) && (schema === own ? isRoot : schema["x-kubernetes-embedded-resource"] === true))
    return undefined;
  const { properties = {}, additionalProperties } = schema;
  if (additionalProperties !== undefined) return schemaOfField(schema, name);
  Budget.running?.spend(4 * Object.keys(properties).length);
  const field = Object.keys(properties).find((candidate) => ruleNames(candidate).includes(name));
  if (field === undefined) throw new UndefinedFieldError(`undefined field '${name}'`);
  return properties[field];
}

function checkFields(value: unknown, own: CustomSchema, isRoot: boolean): void {
  if (Array.isArray(value)) for (const item of value) checkFields(item, own, isRoot);
  if (typeof value !== "object" || value === null || !("op" in value)) return;
  const node = value as ASTNode;
  readSchema(node, own, isRoot);
  checkFields(node.args, own, isRoot);
}

function expressionErrors(text: string, path: string, schema: CustomSchema, isRoot: boolean): FieldErrors {
  Budget.running?.spendOnce(`rule ${text}`, 2_000 + 30 * text.length);
  try {
    checkFields(ruleCompiler.compile(text).ast, schema, isRoot);
    return [];
  } catch (error) {
    const reason = messageOf(error);
    return [invalid(path, text, `compilation failed: ${reason}`)];
  }
}

function ruleDefinitionErrors(rule: ValidationRule, path: string, schema: CustomSchema, isRoot: boolean): FieldErrors {
  const text = (rule.rule ?? "").trim();
  const message = (rule.message ?? "").trim();
  if (text === "") return [required(`${path}.rule`, "rule is not specified")];
  const errors: FieldError[] = [];
  if (rule.message !== undefined && message === "")
    errors.push(invalid(`${path}.message`, rule.message, "must be non-empty if specified"));
  else if (message.includes("\n"))
    errors.push(invalid(`${path}.message`, rule.message, "must not contain line breaks"));
  else if (text.includes("\n") && message === "")
    errors.push(required(`${path}.message`, "message must be specified if rule contains line breaks"));
  if (rule.reason !== undefined && !reasons.includes(rule.reason))
    errors.push(unsupported(`${path}.reason`, rule.reason, reasons));
  const { messageExpression } = rule;
  return [
    ...errors,
    ...expressionErrors(rule.rule, `${path}.rule`, schema, isRoot),
    ...(messageExpression === undefined
      ? []
      : expressionErrors(messageExpression, `${path}.messageExpression`, schema, isRoot)),
  ];
}

/** Validates all rules in a structural schema. */
export function ruleSchemaErrors(schema: CustomSchema, path: string, isRoot = true): FieldErrors {
  const { properties = {}, additionalProperties, items } = schema;
  return [
    ...(schema["x-kubernetes-validations"] ?? []).flatMap((rule, index) =>
      ruleDefinitionErrors(rule, `${path}.x-kubernetes-validations[${index}]`, schema, isRoot),
    ),
    ...Object.entries(properties).flatMap(([name, field]) =>
      ruleSchemaErrors(field, `${path}.properties[${name}]`, false),
    ),
    ...(isMap(additionalProperties)
      ? ruleSchemaErrors(additionalProperties, `${path}.additionalProperties`, false)
      : []),
    ...(items === undefined ? [] : ruleSchemaErrors(items, `${path}.items`, false)),
  ];
}

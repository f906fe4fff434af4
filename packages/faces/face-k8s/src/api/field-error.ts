import { spend } from "@revoada/format";
import { stringifyJson } from "@revoada/utils";

/** Kubernetes' types of field errors. */
export type FieldErrorType =
  | "required"
  | "invalid"
  | "type-invalid"
  | "unsupported"
  | "duplicate"
  | "forbidden"
  | "too-long"
  | "too-many"
  | "not-found"
  | "internal";

/** A validation error of one field. */
export interface FieldError {
  /** For example `spec.containers[0].image`. */
  readonly path: string;
  readonly fault: FieldErrorType;
  /** The message after the path, such as `Required value`. */
  readonly text: string;
}

/** The value of a field as messages show it: text in quotes, everything else as JSON. */
export function showValue(value: unknown): string {
  if (value === undefined) return "null";
  return stringifyJson(value);
}

/** Errors are charged by their size, because each may quote a large value. */
export function fieldError(path: string, fault: FieldErrorType, text: string): FieldError {
  spend(200 + (path.length + text.length) / 2);
  return { path, fault, text };
}

function withDetail(text: string, detail: string): string {
  return detail === "" ? text : `${text}: ${detail}`;
}

export function required(path: string, detail = ""): FieldError {
  return fieldError(path, "required", withDetail("Required value", detail));
}

export function invalid(path: string, value: unknown, detail: string): FieldError {
  return fieldError(path, "invalid", withDetail(`Invalid value: ${showValue(value)}`, detail));
}

export function unsupported(path: string, value: unknown, supported: readonly string[]): FieldError {
  const known = supported.map((one) => JSON.stringify(one)).join(", ");
  return fieldError(
    path,
    "unsupported",
    `Unsupported value: ${showValue(value)}${supported.length === 0 ? "" : `: supported values: ${known}`}`,
  );
}

export function duplicate(path: string, value: unknown): FieldError {
  return fieldError(path, "duplicate", `Duplicate value: ${showValue(value)}`);
}

export function forbidden(path: string, detail: string): FieldError {
  return fieldError(path, "forbidden", withDetail("Forbidden", detail));
}

export function tooLong(path: string, maxBytes: number): FieldError {
  return fieldError(path, "too-long", `Too long: may not be more than ${maxBytes} bytes`);
}

export function tooMany(path: string, actual: number, max: number): FieldError {
  return fieldError(path, "too-many", `Too many: ${actual}: must have at most ${max} item${max === 1 ? "" : "s"}`);
}

export function notFoundField(path: string, value: unknown): FieldError {
  return fieldError(path, "not-found", `Not found: ${showValue(value)}`);
}

/** The `reason` of a Status cause, by error type. */
export const causeReason: Readonly<Record<FieldErrorType, string>> = {
  required: "FieldValueRequired",
  invalid: "FieldValueInvalid",
  "type-invalid": "FieldValueTypeInvalid",
  unsupported: "FieldValueNotSupported",
  duplicate: "FieldValueDuplicate",
  forbidden: "FieldValueForbidden",
  "too-long": "FieldValueTooLong",
  "too-many": "FieldValueTooMany",
  "not-found": "FieldValueNotFound",
  internal: "InternalError",
};

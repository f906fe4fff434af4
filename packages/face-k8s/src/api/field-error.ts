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
  return typeof value === "bigint" ? String(value) : JSON.stringify(value);
}

function withDetail(text: string, detail: string): string {
  return detail === "" ? text : `${text}: ${detail}`;
}

export function required(path: string, detail = ""): FieldError {
  return { path, fault: "required", text: withDetail("Required value", detail) };
}

export function invalid(path: string, value: unknown, detail: string): FieldError {
  return { path, fault: "invalid", text: withDetail(`Invalid value: ${showValue(value)}`, detail) };
}

export function unsupported(path: string, value: unknown, supported: readonly string[]): FieldError {
  const known = supported.map((one) => JSON.stringify(one)).join(", ");
  return {
    path,
    fault: "unsupported",
    text: `Unsupported value: ${showValue(value)}${supported.length === 0 ? "" : `: supported values: ${known}`}`,
  };
}

export function duplicate(path: string, value: unknown): FieldError {
  return { path, fault: "duplicate", text: `Duplicate value: ${showValue(value)}` };
}

export function forbidden(path: string, detail: string): FieldError {
  return { path, fault: "forbidden", text: withDetail("Forbidden", detail) };
}

export function tooLong(path: string, maxBytes: number): FieldError {
  return { path, fault: "too-long", text: `Too long: may not be more than ${maxBytes} bytes` };
}

export function tooMany(path: string, actual: number, max: number): FieldError {
  return { path, fault: "too-many", text: `Too many: ${actual}: must have at most ${max} item${max === 1 ? "" : "s"}` };
}

export function notFoundField(path: string, value: unknown): FieldError {
  return { path, fault: "not-found", text: `Not found: ${showValue(value)}` };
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

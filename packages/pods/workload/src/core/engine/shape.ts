import { isRecord, stringifyJson } from "@revoada/utils";
import { parseQuantity } from "../../helpers/quantity.ts";

/** What a shape check found. */
export interface Findings {
  readonly faults: string[];
  /** The paths of unknown fields. */
  readonly unknown: string[];
}

/** Checks the value at `path`. */
export type Shape = (value: unknown, path: string, findings: Findings) => void;

type Fields = Readonly<Record<string, Shape>>;

function fault(path: string, value: unknown, expected: string): string {
  const json = stringifyJson(value) as string | undefined;
  const found = value === undefined ? "missing" : (json?.slice(0, 60) ?? typeof value);
  return `${path} is ${found}, expected ${expected}`;
}

/** A single value that `accepts` decides on. */
export function scalar(expected: string, accepts: (value: unknown) => boolean): Shape {
  return (value, path, { faults }) => {
    if (!accepts(value)) faults.push(fault(path, value, expected));
  };
}

export const text: Shape = scalar("a string", (value) => typeof value === "string");
/** A pod's uid becomes a directory name on its node. */
export const uid: Shape = scalar(
  "letters, digits and hyphens",
  (value) => typeof value === "string" && /^[\w-]+$/.test(value),
);
export const count: Shape = scalar(
  "a non-negative integer",
  (value) => Number.isSafeInteger(value) && (value as number) >= 0,
);
/** Beyond 2^53 - 1 it is a `bigint`, or the double that an earlier release has stored. */
export const int64: Shape = scalar("an integer", (value) => typeof value === "bigint" || Number.isInteger(value));
const number: Shape = scalar("a number", (value) => typeof value === "number");
export const integer: Shape = scalar("an integer", Number.isSafeInteger);
/** Controllers count up to such a number one by one. */
export const int32Count: Shape = (value, path, findings) => {
  if (typeof value === "number" && value >= 2 ** 31) findings.faults.push(fault(path, value, "at most 2147483647"));
  else count(value, path, findings);
};
export const quantity: Shape = scalar(
  "a quantity such as 500m or 64Mi",
  (value) => (typeof value === "string" || typeof value === "number") && parseQuantity(value) !== undefined,
);

export function oneOf(...choices: readonly string[]): Shape {
  return scalar(`one of ${choices.join(", ")}`, (value) => choices.includes(value as string));
}

export function listOf(item: Shape, minLength = 0): Shape {
  return (value, path, findings) => {
    if (Array.isArray(value) && value.length >= minLength)
      for (const [index, element] of value.entries()) item(element, `${path}[${index}]`, findings);
    else findings.faults.push(fault(path, value, minLength === 0 ? "a list" : "a non-empty list"));
  };
}

/** Limits the length of a list or a string. */
export function atMost(maxLength: number, shape: Shape): Shape {
  return (value, path, findings) => {
    const length = Array.isArray(value) || typeof value === "string" ? value.length : 0;
    if (length > maxLength) findings.faults.push(`${path} has a length of ${length}, expected at most ${maxLength}`);
    else shape(value, path, findings);
  };
}

export function mapOf(item: Shape): Shape {
  return (value, path, findings) => {
    if (isRecord(value)) for (const [key, element] of Object.entries(value)) item(element, `${path}.${key}`, findings);
    else findings.faults.push(fault(path, value, "a map"));
  };
}

/** An object with required and optional fields. If `others` names the remaining valid fields, separated by white space, any further one is unknown. */
export function record(required: Fields, optional: Fields = {}, others?: string): Shape {
  const shapes = new Map(Object.entries(optional));
  const known = others === undefined ? undefined : new Set([...Object.keys(required), ...others.split(/\s+/)]);
  return (value, path, findings) => {
    if (!isRecord(value)) return void findings.faults.push(fault(path, value, "a map"));
    const prefix = path === "" ? "" : `${path}.`;
    for (const [name, shape] of Object.entries(required)) shape(value[name], prefix + name, findings);
    for (const [name, field] of Object.entries(value)) {
      const shape = shapes.get(name);
      if (shape === undefined && known?.has(name) === false) findings.unknown.push(prefix + name);
      if (field !== undefined && field !== null) shape?.(field, prefix + name, findings);
    }
  };
}

/** Describes the first field of a value that does not have its shape. Undefined if there is none. */
export function shapeFault(shape: Shape, value: unknown): string | undefined {
  const findings: Findings = { faults: [], unknown: [] };
  shape(value, "", findings);
  return findings.faults[0];
}

/** The parts from which a face describes its stored objects. */
export const shapes: {
  readonly atMost: typeof atMost;
  readonly listOf: typeof listOf;
  readonly mapOf: typeof mapOf;
  readonly number: Shape;
  readonly oneOf: typeof oneOf;
  readonly record: typeof record;
  readonly scalar: typeof scalar;
  readonly text: Shape;
} = { atMost, listOf, mapOf, number, oneOf, record, scalar, text };

/** Removes null fields, which YAML produces for empty keys and an API server would drop. Returns the same value if there are none. */
export function withoutNulls<Value>(value: Value): Value {
  if (!hasNulls(value)) return value;
  if (Array.isArray(value)) return value.map(withoutNulls) as Value;
  const fields = Object.entries(value as Record<string, unknown>).filter(([, field]) => field !== null);
  return Object.fromEntries(fields.map(([name, field]) => [name, withoutNulls(field)])) as Value;
}

function hasNulls(value: unknown): boolean {
  if (Array.isArray(value)) return value.some(hasNulls);
  return isRecord(value) && Object.values(value).some((field) => field === null || hasNulls(field));
}

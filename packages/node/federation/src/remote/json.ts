import { InvalidValueError, type PlainValue } from "@revoada/fabric";
import { readJson } from "@revoada/format";
import { isRecord } from "@revoada/utils";

export function parseJson(text: string): PlainValue {
  return readJson(text) as PlainValue;
}

/** The value at a path of an untrusted document. */
export function at(value: unknown, ...path: readonly string[]): unknown {
  return path.reduce((inner, key) => (isRecord(inner) ? inner[key] : undefined), value);
}

/** The text at a path; empty if there is none. */
export function textAt(value: unknown, ...path: readonly string[]): string {
  const text = at(value, ...path);
  return typeof text === "string" ? text : "";
}

/** The list in a field; empty if the field is absent. */
export function listAt(value: unknown, field: string): readonly unknown[] {
  const list = at(value, field) ?? [];
  if (Array.isArray(list)) return list;
  throw new InvalidValueError(field, typeof list, "a list");
}

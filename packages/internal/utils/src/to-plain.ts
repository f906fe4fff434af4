import type { PlainValue } from "@revoada/fabric";

/** Converts a report to a plain value, dropping undefined fields. */
export function toPlain(value: unknown): PlainValue {
  if (value instanceof Uint8Array || value === null) return value;
  if (Array.isArray(value)) return value.map(toPlain);
  if (typeof value === "object") {
    const entries = Object.entries(value).filter(([, inner]) => inner !== undefined);
    return Object.fromEntries(entries.map(([key, inner]) => [key, toPlain(inner)]));
  }
  return value as PlainValue;
}

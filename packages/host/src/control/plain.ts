import { type Control, InvalidValueError, type PlainValue } from "@revoada/fabric";
import type { FieldReader } from "@revoada/fabric/util";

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

/** Registers a control method whose result is a report. */
export type Answer = (method: string, work: (parameters: PlainValue, signal: AbortSignal) => unknown) => void;

export function answerOn(control: Control): Answer {
  return (method, work) =>
    void control.register(method, async (parameters, { signal }) => toPlain((await work(parameters, signal)) ?? null));
}

/** Reads a parameter from 1 to `most`. Throws `FABRIC_INVALID_VALUE`. */
export function wholeNumber(fields: FieldReader, name: string, fallback: number, most: number): number {
  const value = fields.take(name) ?? fallback;
  if (typeof value === "number" && Number.isSafeInteger(value) && value >= 1 && value <= most) return value;
  throw new InvalidValueError(fields.at(name), value, `a whole number from 1 to ${most}`);
}

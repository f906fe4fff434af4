import { type Control, InvalidValueError, type PlainValue } from "@revoada/fabric";
import { type FieldReader, toPlain } from "@revoada/utils";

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

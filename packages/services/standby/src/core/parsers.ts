/** Building blocks for reading records, reports and the state of a pool. */
import { InvalidValueError } from "@revoada/fabric";
import { FieldReader } from "@revoada/utils";

export type Parser<Value> = (value: unknown, path: string) => Value;

const maxTextLength = 4_096;
const maxListLength = 1_000;
/** Every amount is below it. */
export const amountLimit = 1e15;
/** An id that matches is safe as a file name. */
export const volumeIdPattern: RegExp = /^[a-z\d][a-z\d-]{0,99}$/;

export function text(value: unknown, path: string, maxLength: number = maxTextLength): string {
  if (typeof value === "string" && value.length <= maxLength) return value;
  throw new InvalidValueError(path, value, `a text of at most ${maxLength} characters`);
}

/** Reasons and paths are quoted in the record, whose texts have a bound of their own. */
export function shortText(value: unknown, path: string): string {
  return text(typeof value === "string" ? value.slice(0, 500) : value, path).toWellFormed();
}

export function amount(value: unknown, path: string): number {
  if (typeof value === "number" && value >= 0 && value < amountLimit) return value;
  throw new InvalidValueError(path, value, "a number from 0 to 10^15");
}

export function volumeId(value: unknown, path: string): string {
  if (typeof value === "string" && volumeIdPattern.test(value)) return value;
  throw new InvalidValueError(path, value, "the id of a standby volume");
}

export function listOf<Item>(parse: Parser<Item>): Parser<readonly Item[]> {
  return (value, path) => {
    if (!Array.isArray(value) || value.length > maxListLength)
      throw new InvalidValueError(path, value, `a list of at most ${maxListLength} items`);
    return value.map((item, index) => parse(item, `${path}[${index}]`));
  };
}

/** Unknown fields are left out, so that a later release can add some. */
export function fieldsOf<Value>(read: (fields: FieldReader) => Value): Parser<Value> {
  return (value, path) => read(new FieldReader(value, path));
}

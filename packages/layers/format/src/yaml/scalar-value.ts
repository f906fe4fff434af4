import type { PlainValue } from "@revoada/fabric";
import { doubleOf, integerOf } from "../plain.ts";

const words: ReadonlyMap<string, number | boolean | null> = new Map<string, number | boolean | null>([
  ...["", "~", "null", "Null", "NULL"].map((word) => [word, null] as const),
  ...["y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON"].map((word) => [word, true] as const),
  ...["n", "N", "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF"].map((word) => [word, false] as const),
  ...["", "+", "-"].flatMap((sign) =>
    [".inf", ".Inf", ".INF"].map((word) => [sign + word, sign === "-" ? -Infinity : Infinity] as const),
  ),
  ...[".nan", ".NaN", ".NAN"].map((word) => [word, Number.NaN] as const),
]);

/** Most characters of a whole number of 64 bits: binary, with prefix and sign. */
const maxIntegerLength = 67;

const integerPattern = /^([-+]?)(0[xX][0-9a-fA-F]+|0[bB][01]+|0[oO]?[0-7]+|0|[1-9][0-9]*)$/;
const doublePattern = /^[-+]?(?:\.[0-9]+|[0-9]+(?:\.[0-9]*)?)(?:[eE][-+]?[0-9]+)?$/;

/**
 * The value of a plain scalar as kubectl reads it: YAML 1.1, so that `0755` is octal and `yes` a boolean, but without numbers of base 60 and dates, which
 * stay text.
 */
export function valueOfPlain(text: string): PlainValue {
  const word = words.get(text);
  if (word !== undefined) return word;
  const digits = digitsOf(text);
  if (digits === undefined) return text;
  return integerOfDigits(digits) ?? doubleOfDigits(digits) ?? text;
}

/** Converts a plain scalar to a key. Returns undefined for null. */
export function keyOfPlain(text: string): string | undefined {
  const word = words.get(text);
  if (typeof word === "number") return text.toLowerCase().replace("+", "");
  if (word !== undefined) return word === null ? undefined : String(word);
  const digits = digitsOf(text);
  if (digits === undefined) return text;
  const integer = integerOfDigits(digits);
  if (integer !== undefined) return String(integer);
  const double = doubleOfDigits(digits);
  return double === undefined ? text : keyOfDouble(double);
}

/** The digits of what may be a number. */
function digitsOf(text: string): string | undefined {
  if (!/^[-+.0-9]/.test(text)) return undefined;
  return text.replaceAll(text.startsWith(".") ? /(?<=[0-9])_(?=[0-9])/g : "_", "");
}

function integerOfDigits(digits: string): number | bigint | undefined {
  if (digits.length > maxIntegerLength) return undefined;
  const [, sign, magnitude] = integerPattern.exec(digits) ?? [];
  if (magnitude === undefined) return undefined;
  // A leading zero alone makes a number octal too.
  const value = BigInt(/^0[0-7]/.test(magnitude) ? `0o${magnitude}` : magnitude);
  return integerOf(sign === "-" ? -value : value);
}

function doubleOfDigits(digits: string): number | bigint | undefined {
  if (!doublePattern.test(digits)) return undefined;
  const value = Number(digits);
  // What a double cannot hold stays text.
  return Number.isFinite(value) ? doubleOf(value) : undefined;
}

/** A double as kubectl writes it where it is a key: rounded to 32 bits, and with an exponent below 1e-4 and from 1e+06 on. */
function keyOfDouble(value: number | bigint): string {
  const single = Math.fround(Number(value));
  const precision =
    [1, 2, 3, 4, 5, 6, 7, 8].find((length) => Math.fround(Number(single.toPrecision(length))) === single) ?? 9;
  const [mantissa, exponent] = single.toExponential(precision - 1).split("e") as [string, string];
  const power = Number(exponent);
  if (power >= -4 && power < 6) return String(Number(single.toPrecision(precision)));
  const digits = String(Math.abs(power)).padStart(2, "0");
  return `${mantissa}e${power < 0 ? "-" : "+"}${digits}`;
}

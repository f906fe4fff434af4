import { integerOf } from "../../plain.ts";
import { HclValueError } from "../errors.ts";
import { hclFunction, type HclFunction, variadic } from "../scope.ts";
import { asInteger, asNumber, asNumeric, asString, finite } from "../values.ts";

const alphabet = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

const unary = (operation: (value: number) => number): HclFunction =>
  hclFunction((value) => finite(operation(asNumber(value))));

export const numberFunctions: Readonly<Record<string, HclFunction>> = {
  abs: unary(Math.abs),
  ceil: unary(Math.ceil),
  floor: unary(Math.floor),
  signum: unary(Math.sign),
  log: hclFunction((value, base) => finite(Math.log(asNumber(value)) / Math.log(asNumber(base)))),
  pow: hclFunction((base, power) => finite(asNumber(base) ** asNumber(power))),
  max: variadic(1, (values) => values.map(asNumeric).reduce((a, b) => (b > a ? b : a))),
  min: variadic(1, (values) => values.map(asNumeric).reduce((a, b) => (b < a ? b : a))),
  parseint: hclFunction((text, base) => parseInteger(asString(text), asInteger(base))),
};

function parseInteger(text: string, base: number): number | bigint {
  if (base < 2 || base > alphabet.length) throw new HclValueError(`the base must be between 2 and ${alphabet.length}`);
  const unsigned = text.replace(/^[+-]/, "");
  const digits = Array.from(base <= 36 ? unsigned.toLowerCase() : unsigned, (digit) => alphabet.indexOf(digit));
  if (digits.length === 0 || digits.length > 128 || digits.some((digit) => digit < 0 || digit >= base))
    throw new HclValueError(`cannot parse "${text}" as a base ${base} integer`);
  const value =
    digits.reduce((sum, digit) => sum * BigInt(base) + BigInt(digit), 0n) * (text.startsWith("-") ? -1n : 1n);
  return integerOf(value) ?? Number(value);
}

import type { PlainValue } from "@revoada/fabric";
import { integerOf } from "../plain.ts";
import { HclValueError } from "./errors.ts";
import { asBool, asNumeric, canonicalJson, finite } from "./values.ts";

export function applyOperator(operator: string, left: PlainValue, right: PlainValue): PlainValue {
  switch (operator) {
    case "==":
      return canonicalJson(left) === canonicalJson(right);
    case "!=":
      return canonicalJson(left) !== canonicalJson(right);
    case "&&":
      return asBool(left) && asBool(right);
    case "||":
      return asBool(left) || asBool(right);
    case "<":
      return asNumeric(left) < asNumeric(right);
    case "<=":
      return asNumeric(left) <= asNumeric(right);
    case ">":
      return asNumeric(left) > asNumeric(right);
    case ">=":
      return asNumeric(left) >= asNumeric(right);
    default:
      return arithmetic(operator, decimalOf(left), decimalOf(right));
  }
}

/** `digits` × 10 ^ `exponent`. */
interface Decimal {
  readonly digits: bigint;
  readonly exponent: number;
}

function decimalOf(value: PlainValue): Decimal {
  const [mantissa = "", exponent = "0"] = String(asNumeric(value)).split("e");
  const [whole = "", fraction = ""] = mantissa.split(".");
  return { digits: BigInt(whole + fraction), exponent: Number(exponent) - fraction.length };
}

/** Computes in decimal, so that `100 * 1.1` is the whole number 110 and 64-bit integers keep their digits. */
function arithmetic(operator: string, left: Decimal, right: Decimal): number | bigint {
  const exponent = Math.min(left.exponent, right.exponent);
  const a = left.digits * 10n ** BigInt(left.exponent - exponent);
  const b = right.digits * 10n ** BigInt(right.exponent - exponent);
  if (operator === "+") return numberOf(a + b, exponent);
  if (operator === "-") return numberOf(a - b, exponent);
  if (operator === "*") return numberOf(a * b, 2 * exponent);
  if (b === 0n) throw new HclValueError("division by zero");
  if (operator === "%") return numberOf(a % b, exponent);
  return a % b === 0n ? numberOf(a / b, 0) : finite(Number(a) / Number(b));
}

function numberOf(digits: bigint, exponent: number): number | bigint {
  return (exponent === 0 ? integerOf(digits) : undefined) ?? finite(Number(`${digits}e${exponent}`));
}

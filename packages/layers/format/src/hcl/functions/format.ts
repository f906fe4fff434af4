import type { PlainValue } from "@revoada/fabric";
import { HclValueError } from "../errors.ts";
import { type HclFunction, variadic } from "../scope.ts";
import { asBool, asInteger, asNumber, asNumeric, asString, checkResultSize, isList, isNumeric } from "../values.ts";
import { jsonEncode } from "./encodings.ts";
import { graphemes } from "./strings.ts";

const directive = /%([-+ #0]*)([1-9]\d{0,3})?(?:\.(\d{0,2}))?(?:\[(\d+)\])?([^]?)/g;
const radixes: Readonly<Record<string, number>> = { b: 2, o: 8, d: 10, x: 16, X: 16 };
const radixPrefixes: Readonly<Record<string, string>> = { b: "0b", o: "0", x: "0x", X: "0x" };

interface Verb {
  readonly letter: string;
  readonly flags: string;
  readonly width: number;
  readonly precision: number | undefined;
}

export const formatFunctions: Readonly<Record<string, HclFunction>> = {
  format: variadic(1, ([pattern, ...args]) => format(asString(pattern), args)),
  formatlist: variadic(1, ([pattern, ...args]) => {
    const [length = 1, other] = new Set(args.filter(isList).map((list) => list.length));
    if (other !== undefined) throw new HclValueError("the lists have different lengths");
    let size = 0;
    return Array.from({ length }, (_, index) => {
      const text = format(
        asString(pattern),
        args.map((value) => (isList(value) ? (value[index] ?? null) : value)),
      );
      checkResultSize((size += text.length + asString(pattern).length));
      return text;
    });
  }),
};

function format(pattern: string, args: readonly PlainValue[]): string {
  let position = 0;
  let used = 0;
  let size = 0;
  const result = pattern.replaceAll(directive, (whole, ...groups: (string | undefined)[]) => {
    const [flags = "", width = 0, precision, index, letter = ""] = groups;
    if (whole === "%%") return "%";
    position = index === undefined ? position + 1 : Number(index);
    used = Math.max(used, position);
    const value = args[position - 1];
    if (value === undefined) throw new HclValueError(`not enough arguments for "${whole}"`);
    const verb = {
      letter,
      flags,
      width: Number(width),
      precision: precision === undefined ? undefined : Number(precision),
    };
    const text = pad(formatValue(value, verb), verb);
    checkResultSize((size += text.length));
    return text;
  });
  if (used < args.length) throw new HclValueError(`too many arguments, the format uses ${used}`);
  return result;
}

function pad(text: string, { flags, width }: Verb): string {
  if (width === 0) return text;
  const missing = Math.max(0, width - graphemes(text).length);
  if (flags.includes("-")) return text + " ".repeat(missing);
  return flags.includes("0")
    ? text.replace(/^[-+ ]?/, (sign) => sign + "0".repeat(missing))
    : " ".repeat(missing) + text;
}

function formatValue(value: PlainValue, verb: Verb): string {
  const { letter, flags, precision } = verb;
  if (letter === "t") return String(asBool(value));
  if (letter === "v") {
    if (flags.includes("#") || typeof value === "object") return jsonEncode(value);
    return isNumeric(value) ? shortestFloat(Number(value), undefined) : asString(value);
  }
  if (letter === "s" || letter === "q") {
    const text = precision ? graphemes(asString(value)).slice(0, precision).join("") : asString(value);
    return letter === "q" ? jsonEncode(text) : text;
  }
  const digits = letter in radixes ? formatInteger(value, verb) : formatFloat(value, verb);
  const sign = asNumber(value) < 0 ? "-" : (["+", " "].find((flag) => flags.includes(flag)) ?? "");
  return sign + (/[XEG]/.test(letter) ? digits.toUpperCase() : digits);
}

function formatInteger(value: PlainValue, { letter, flags, precision = 0 }: Verb): string {
  const number = asNumeric(value);
  const digits = (typeof number === "bigint" ? number : BigInt(asInteger(number))).toString(radixes[letter]);
  return (flags.includes("#") ? (radixPrefixes[letter] ?? "") : "") + digits.replace("-", "").padStart(precision, "0");
}

function formatFloat(value: PlainValue, { letter, precision }: Verb): string {
  if (!/[feEgG]/.test(letter)) throw new HclValueError(`unsupported verb "%${letter}"`);
  const magnitude = Math.abs(asNumber(value));
  if (letter === "f") return magnitude.toFixed(precision ?? 6);
  return /e/i.test(letter) ? exponential(magnitude, precision ?? 6) : shortestFloat(magnitude, precision);
}

function exponential(value: number, digits: number | undefined): string {
  return value.toExponential(digits).replace(/(?<=e[+-])\d$/, "0$&");
}

function shortestFloat(value: number, precision: number | undefined): string {
  const rounded = precision === undefined ? value : Number(value.toPrecision(Math.max(precision, 1)));
  const exponent = Number(rounded.toExponential().split("e")[1]);
  return exponent < -4 || exponent >= (precision ?? 6) ? exponential(rounded, undefined) : String(rounded);
}

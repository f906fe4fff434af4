import {
  checkSize,
  entriesOf,
  isTrue,
  listOf,
  numberOf,
  ownField,
  type TemplateFunctions,
  textOf,
  underlying,
} from "./values.ts";

const radixes: Readonly<Record<string, number>> = { b: 2, o: 8, d: 10, x: 16 };
const entities: Readonly<Record<string, string>> = {
  "<": "&lt;",
  ">": "&gt;",
  "&": "&amp;",
  '"': "&#34;",
  "'": "&#39;",
};

/** The predefined functions of Go's `text/template`. */
export const builtins: TemplateFunctions = {
  and: (...values) => values.at(values.findIndex((value) => !isTrue(value))),
  or: (...values) => values.at(values.findIndex(isTrue)),
  not: (value) => !isTrue(value),
  eq: (value, ...others) => others.some((other) => compare(value, other) === 0),
  ne: (a, b) => compare(a, b) !== 0,
  lt: (a, b) => compare(a, b) < 0,
  le: (a, b) => compare(a, b) <= 0,
  gt: (a, b) => compare(a, b) > 0,
  ge: (a, b) => compare(a, b) >= 0,
  len: (value) => BigInt(typeof value === "string" ? Buffer.byteLength(value) : entriesOf(value).length),
  index: (collection, ...keys) => keys.reduce((value, key) => element(underlying(value), key), collection),
  slice: (value, from = 0, to = Infinity) =>
    (typeof value === "string" ? value : listOf(value)).slice(Number(from), Number(to)),
  print,
  println: (...values) => `${values.map(textOf).join(" ")}\n`,
  printf: (format, ...values) => printf(textOf(format), values),
  html: (...values) => print(...values).replaceAll(/[<>&"']/g, (character) => entities[character] ?? ""),
  urlquery: (...values) => new URLSearchParams({ "": print(...values) }).toString().slice(1),
};

function compare(a: unknown, b: unknown): number {
  const [left, right] = [a ?? null, b ?? null] as [string | null, string | null];
  if (left === null || right === null) return left === right ? 0 : NaN;
  const kindOf = (value: unknown): string => (typeof value === "bigint" ? "number" : typeof value);
  if (kindOf(a) !== kindOf(b) || kindOf(a) === "object") throw new Error("incompatible types for comparison");
  return Number(left > right) - Number(left < right);
}

function element(collection: unknown, key: unknown): unknown {
  const value = ownField(collection, textOf(key));
  if (value === undefined && Array.isArray(collection)) throw new Error(`index out of range: ${textOf(key)}`);
  return value;
}

/** Puts a space between two operands if neither is a string. */
function print(...values: unknown[]): string {
  const isSpaced = (index: number): boolean =>
    index > 0 && typeof values[index] !== "string" && typeof values[index - 1] !== "string";
  return values.map((value, index) => (isSpaced(index) ? " " : "") + textOf(value)).join("");
}

function printf(format: string, values: readonly unknown[]): string {
  let position = 0;
  let size = 0;
  return format.replaceAll(
    /%([-+#0]*)([1-9]\d{0,3})?(?:\.(\d\d?))?(?:\[(\d+)\])?([^]?)/g,
    (_, ...groups: (string | undefined)[]) => {
      const [flags = "", width = 0, precision, index, verb = ""] = groups;
      if (verb === "%") return "%";
      position = Number(index ?? position + 1);
      if (position > values.length) return `%!${verb}(MISSING)`;
      const value = values[position - 1];
      const sign = flags.includes("+") && /[df]/.test(verb) && numberOf(value) >= 0 ? "+" : "";
      const text = sign + formatVerb(verb, value, precision === undefined ? undefined : Number(precision));
      checkSize((size += text.length + Number(width)));
      if (flags.includes("-")) return text.padEnd(Number(width));
      return flags.includes("0")
        ? text.padStart(Number(width), "0").replace(/^(0+)([-+])/, "$2$1")
        : text.padStart(Number(width));
    },
  );
}

function formatVerb(verb: string, value: unknown, precision: number | undefined): string {
  if (verb === "X") return formatVerb("x", value, precision).toUpperCase();
  if (verb === "x" && typeof value === "string") return Buffer.from(value).toString("hex");
  if (verb in radixes) return numberOf(value).toString(radixes[verb]);
  if (verb === "f") return Number(numberOf(value)).toFixed(precision ?? 6);
  if (verb === "c") return String.fromCodePoint(Number(numberOf(value)));
  if (verb === "q") return JSON.stringify(textOf(value));
  if (/[svtg]/.test(verb)) return textOf(value).slice(0, verb === "s" ? precision : undefined);
  throw new Error(`printf does not support the verb "%${verb}"`);
}

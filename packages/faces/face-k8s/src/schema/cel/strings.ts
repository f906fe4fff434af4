/** Kubernetes' CEL libraries for strings and regular expressions. */
import type { Environment } from "@marcbachmann/cel-js";
import { spend } from "@revoada/format";
import { afford } from "./cost.ts";
import { matchFunction } from "./macros.ts";
import { compilePattern, matchesPattern } from "./patterns.ts";

function findAll(text: string, pattern: string, limit: number): string[] {
  const matcher = compilePattern(pattern).matcher(text);
  const found: string[] = [];
  while (found.length < limit && matcher.find()) {
    // Each search may first look for a literal in the rest of the text.
    spend(20 + text.length / 256);
    found.push(matcher.group() ?? "");
  }
  return found;
}

const radixes: Readonly<Record<string, number>> = { b: 2, o: 8, x: 16 };

/** Formats one argument of `format`. */
function formatValue(value: unknown, verb: string, precision = 6): string {
  if (Array.isArray(value)) return `[${value.map((item) => formatValue(item, verb)).join(", ")}]`;
  if (verb === "X") return formatValue(value, "x").toUpperCase();
  if (typeof value === "bigint" && verb in radixes) return value.toString(radixes[verb]);
  if (verb === "f" || verb === "e") return Number(value).toFixed(precision);
  return value instanceof Date ? value.toISOString() : String(value);
}

function format(template: string, values: readonly unknown[]): string {
  let next = 0;
  return template.replaceAll(
    /%(?:(%)|(?:\.(\d+))?([sdfexXbo]))/g,
    (_, percent: string | undefined, precision: string | undefined, verb: string) => {
      if (percent !== undefined) return "%";
      next += 1;
      return formatValue(values[next - 1], verb, Number(precision ?? 6));
    },
  );
}

function replaceAll(text: string, from: string, to: string): string {
  const parts = text.split(from);
  spend(parts.length * (1 + to.length / 4));
  return parts.join(to);
}

function replaceSome(text: string, from: string, to: string, limit: bigint): string {
  if (limit < 0n) return replaceAll(text, from, to);
  let left = Number(limit);
  let at = 0;
  let result = "";
  for (let next = text.indexOf(from); next >= 0 && left > 0; left -= 1) {
    spend(1 + to.length / 4);
    result += text.slice(at, next) + to;
    at = next + from.length;
    next = text.indexOf(from, Math.max(at, next + 1));
  }
  return result + text.slice(at);
}

/** The UTF-16 offset of the code point at `index`, which may be the end of the text. */
function offsetOf(text: string, index: bigint): number {
  let offset = 0;
  for (let left = Number(index); left !== 0; left -= 1) {
    if (left < 0 || offset >= text.length) throw new Error(`index out of range: ${index}`);
    offset += (text.codePointAt(offset) as number) > 0xff_ff ? 2 : 1;
  }
  return offset;
}

function indexAt(text: string, offset: number): bigint {
  return offset < 0 ? -1n : BigInt(Array.from(text.slice(0, offset)).length);
}

function substring(text: string, start: bigint, end?: bigint): string {
  if (end !== undefined && start > end) throw new Error(`invalid substring range. start: ${start}, end: ${end}`);
  return text.slice(offsetOf(text, start), end === undefined ? end : offsetOf(text, end));
}

/** Functions whose indexes count code points. */
function addIndexes(environment: Environment): void {
  for (const name of ["indexOf", "lastIndexOf"] as const) {
    const find = (text: string, part: string, from?: bigint): bigint =>
      indexAt(text, text[name](part, from === undefined ? from : offsetOf(text, from)));
    environment.registerFunction(`string.${name}_(string): int`, find);
    environment.registerFunction(`string.${name}_(string, int): int`, find);
  }
  environment
    .registerFunction("string.substring_(int): string", substring)
    .registerFunction("string.substring_(int, int): string", substring)
    .registerFunction("string.charAt(int): string", (text: string, index: bigint) => {
      const [first = ""] = substring(text, index);
      return first;
    });
}

export function addStrings(environment: Environment): void {
  addIndexes(environment);
  environment
    .registerFunction("string.lowerAscii_(): string", (text: string) =>
      text.replaceAll(/[A-Z]+/g, (part) => part.toLowerCase()),
    )
    .registerFunction("string.upperAscii_(): string", (text: string) =>
      text.replaceAll(/[a-z]+/g, (part) => part.toUpperCase()),
    );
  environment
    .registerFunction(
      `string.${matchFunction}(string): bool`,
      (text: string, pattern: string) => afford(0) && matchesPattern(pattern, text),
    )
    .registerFunction(
      "string.find(string): string",
      (text: string, pattern: string) => findAll(text, pattern, 1)[0] ?? "",
    )
    .registerFunction("string.findAll(string): list<string>", (text: string, pattern: string) =>
      findAll(text, pattern, Infinity),
    )
    .registerFunction("string.findAll(string, int): list<string>", (text: string, pattern: string, limit: bigint) =>
      findAll(text, pattern, limit < 0n ? Infinity : Number(limit)),
    )
    .registerFunction("string.replace(string, string): string", (text: string, from: string, to: string) =>
      replaceAll(text, from, to),
    )
    .registerFunction("string.replace(string, string, int): string", replaceSome)
    .registerFunction("quote_(string): string", (text: string) => JSON.stringify(text))
    .registerFunction("string.format(list<dyn>): string", format);
}

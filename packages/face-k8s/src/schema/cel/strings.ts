/** Kubernetes' CEL libraries for strings and regular expressions. */
import type { Environment } from "@marcbachmann/cel-js";
import { matchFunction } from "./macros.ts";
import { compilePattern, matchesPattern } from "./patterns.ts";

function findAll(text: string, pattern: string, limit: number): string[] {
  const matcher = compilePattern(pattern).matcher(text);
  const found: string[] = [];
  while (found.length < limit && matcher.find()) found.push(matcher.group() ?? "");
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

function replaceSome(text: string, from: string, to: string, limit: bigint): string {
  if (limit < 0n) return text.split(from).join(to);
  let [left, at, result] = [Number(limit), 0, ""];
  for (let next = text.indexOf(from); next >= 0 && left > 0; left -= 1) {
    result += text.slice(at, next) + to;
    at = next + from.length;
    next = text.indexOf(from, Math.max(at, next + 1));
  }
  return result + text.slice(at);
}

export function addStrings(environment: Environment): void {
  environment
    .registerFunction(`string.${matchFunction}(string): bool`, (text: string, pattern: string) =>
      matchesPattern(pattern, text),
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
    .registerFunction("string.charAt(int): string", (text: string, index: bigint) => text.charAt(Number(index)))
    .registerFunction("string.replace(string, string): string", (text: string, from: string, to: string) =>
      text.split(from).join(to),
    )
    .registerFunction("string.replace(string, string, int): string", replaceSome)
    .registerFunction("quote_(string): string", (text: string) => JSON.stringify(text))
    .registerFunction("string.format(list<dyn>): string", format);
}

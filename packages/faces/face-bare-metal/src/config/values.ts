/** The value types of supervisord's options. */
import { constants } from "node:os";
import { OptionError } from "./ini.ts";

export function invalid(expected: string, text: string): never {
  throw new OptionError(`expected ${expected}, got ${JSON.stringify(text)}`);
}

export function boolean(text: string): boolean {
  if (!/^(?:yes|true|on|1|no|false|off|0)$/i.test(text)) invalid("true or false", text);
  return /^(?:y|t|on|1)/i.test(text);
}

export function integer(min: number = -(2 ** 31), max: number = 2 ** 31 - 1): (text: string) => number {
  return (text) =>
    /^[+-]?\d+$/.test(text) && Number(text) >= min && Number(text) <= max
      ? Number(text)
      : invalid(`a whole number from ${min} to ${max}`, text);
}

export function byteSize(text: string): number {
  const [, amount, unit = ""] = /^(\d+) *([KMG]B)?$/.exec(text.toUpperCase()) ?? invalid("a size such as 50MB", text);
  return Number(amount) * 1024 ** ["", "KB", "MB", "GB"].indexOf(unit);
}

export function list(text: string): string[] {
  return text
    .split(",")
    .map((item) => item.trim())
    .filter((item) => item !== "");
}

export function processName(text: string): string {
  return /^[^\s:/]{1,200}$/.test(text) ? text : invalid("a name without spaces, colons or slashes", text);
}

/** `SIGHUP` for `HUP`, `sighup` or `1`. */
export function findSignal(text: string): NodeJS.Signals | undefined {
  const wanted = text.trim().toUpperCase().replace(/^SIG/, "");
  const found = Object.entries(constants.signals).find(
    ([name, number]) => name === `SIG${wanted}` || String(number) === wanted,
  );
  return found?.[0] as NodeJS.Signals | undefined;
}

/** Splits a command like Python's `shlex.split`: quotes and backslashes, but no variables or wildcards. */
export function words(command: string): string[] {
  const found: string[] = [];
  let isInWord = false;
  for (const [token] of command.matchAll(/\s+|'[^']*'|"(?:[^"\\]|\\.)*"|\\.|./gs)) {
    if (/^['"\\]$/.test(token)) invalid("balanced quotes", command);
    const isSpace = /^\s/.test(token);
    if (!isSpace) found.push((isInWord ? (found.pop() ?? "") : "") + unquote(token));
    isInWord = !isSpace;
  }
  return found.length > 0 ? found : invalid("a command", command);
}

function unquote(token: string): string {
  if (token.startsWith('"')) return token.slice(1, -1).replaceAll(/\\(["\\])/g, "$1");
  return token.startsWith("'") ? token.slice(1, -1) : token.replace(/^\\/, "");
}

/** Parses `A="1",B=2`. Adjacent quoted parts are joined, so that a value can hold both kinds of quotes. */
export function environment(text: string): Record<string, string> {
  const pairs = [...text.matchAll(/\s*([^\s=,]+)\s*=\s*(?!\s)((?:"[^"]*"|'[^']*')+|[^\s,"']*)\s*(?:[,;]\s*|$)/gy)];
  const parsed = pairs.reduce((length, [pair]) => length + pair.length, 0);
  if (parsed < text.length) invalid('KEY="value" pairs separated by commas', text.slice(parsed).replace(/=.*/s, "=…"));
  return Object.fromEntries(
    pairs.map(([, key = "", value = ""]) => [key, value.replaceAll(/"([^"]*)"|'([^']*)'/g, "$1$2")]),
  );
}

/** Quotes a text for {@link words} and {@link environment}. */
export function quote(text: string): string {
  return `'${text.replaceAll("'", `'"'"'`)}'`;
}

export function formatEnvironment(variables: Readonly<Record<string, string | undefined>>): string {
  return Object.entries(variables)
    .map(([key, value = ""]) => `${key}=${quote(value)}`)
    .join(",");
}

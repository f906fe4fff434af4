import { doubleOf, numberOfLiteral } from "./plain.ts";

/** True if a parsed value has a number that `JSON.parse` may have rounded. */
function hasLargeNumber(value: unknown): boolean {
  if (typeof value === "number") return Math.abs(value) > Number.MAX_SAFE_INTEGER;
  if (typeof value !== "object" || value === null) return false;
  if (Array.isArray(value)) return value.some(hasLargeNumber);
  for (const key in value) if (hasLargeNumber((value as Record<string, unknown>)[key])) return true;
  return false;
}

/** The offset after the string that begins at `start`. */
function endOfString(text: string, start: number): number {
  let at = start + 1;
  while (text[at] !== '"') at += text[at] === "\\" ? 2 : 1;
  return at + 1;
}

/** A valid JSON text with its long numbers in quotes. A reviver could see their digits too, but takes microseconds for every value. */
function withQuotedNumbers(text: string): string {
  const tokens = /"|[-\d][-+.\deE]{15,}/g;
  const parts: string[] = [];
  let copied = 0;
  for (let token = tokens.exec(text); token !== null; token = tokens.exec(text)) {
    if (token[0] === '"') tokens.lastIndex = endOfString(text, token.index);
    else {
      parts.push(text.slice(copied, token.index), `"${token[0]}"`);
      copied = tokens.lastIndex;
    }
  }
  return parts.join("") + text.slice(copied);
}

/** Corrects the large numbers of `value` in place, by the digits at the same places of `quoted`. */
function corrected(value: unknown, quoted: unknown): unknown {
  if (typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER) {
    if (!Number.isFinite(value)) throw new SyntaxError("a number is larger than a double can be");
    return typeof quoted === "string" ? numberOfLiteral(quoted) : doubleOf(value);
  }
  if (typeof value !== "object" || value === null) return value;
  const fields = value as Record<string | number, unknown>;
  for (const key of Array.isArray(value) ? value.keys() : Object.keys(value))
    fields[key] = corrected(fields[key], (quoted as typeof fields)[key]);
  return value;
}

/**
 * `JSON.parse` that keeps all of int64 exact: a whole number beyond 2^53 - 1 is a `bigint`. Throws `SyntaxError`, also for a number that no double can
 * hold. Only a text with such numbers is parsed twice; `check` sees the first result, and may throw to spare the second pass.
 */
export function readJson(text: string, check?: (rounded: unknown) => void): unknown {
  const value: unknown = JSON.parse(text);
  check?.(value);
  return hasLargeNumber(value) ? corrected(value, JSON.parse(withQuotedNumbers(text))) : value;
}

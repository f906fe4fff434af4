import { doubleOf, numberOfLiteral } from "./plain.ts";

/** True if a parsed value has a number that `JSON.parse` may have rounded. */
function hasLargeNumber(value: unknown): boolean {
  if (typeof value === "number") return Math.abs(value) > Number.MAX_SAFE_INTEGER;
  if (typeof value !== "object" || value === null) return false;
  if (Array.isArray(value)) return value.some(hasLargeNumber);
  for (const key in value) if (hasLargeNumber((value as Record<string, unknown>)[key])) return true;
  return false;
}

function reviveInteger(_key: string, value: unknown, context?: { readonly source?: string }): unknown {
  if (typeof value !== "number" || Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value;
  const digits = context?.source;
  if (!Number.isFinite(value)) throw new SyntaxError(`${digits?.slice(0, 40)} is larger than a double can be`);
  return digits === undefined ? doubleOf(value) : numberOfLiteral(digits);
}

/**
 * `JSON.parse` that keeps all of int64 exact: a whole number beyond 2^53 - 1 is a `bigint`. Throws `SyntaxError`, also for a number that no double can
 * hold. Only a text with such numbers is parsed twice; `check` sees the first result, and may throw to spare the slower second pass.
 */
export function readJson(text: string, check?: (rounded: unknown) => void): unknown {
  const value: unknown = JSON.parse(text);
  check?.(value);
  return hasLargeNumber(value) ? JSON.parse(text, reviveInteger) : value;
}

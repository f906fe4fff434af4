import type { PlainValue } from "@revoada/fabric";
import { maxDepth } from "./plain.ts";

const escapedSurrogate = /\\u[dD][89a-fA-F]/;
const backslash = 0x5c;

/**
 * Parses well-formed text with `JSON.parse`, which is several times faster than `JsonReader`. Returns undefined wherever the two could differ: errors,
 * several values, duplicate keys, large integers, escaped surrogates and deep nesting.
 */
export function parseJsonNatively(text: string): PlainValue | undefined {
  let value: PlainValue;
  try {
    value = JSON.parse(text) as PlainValue;
  } catch {
    return undefined;
  }
  const hasEscapes = text.includes("\\");
  if (hasEscapes && escapedSurrogate.test(text)) return undefined;
  // A duplicate key leaves the value with fewer strings than the text.
  return 2 * countStrings(value, 0, hasEscapes) === countQuotes(text) ? value : undefined;
}

/** Counts keys and strings. Returns NaN for a number, key or depth that `JsonReader` has to handle. */
function countStrings(value: unknown, depth: number, hasEscapes: boolean): number {
  if (typeof value === "string") return 1;
  if (typeof value === "number")
    return Math.abs(value) > Number.MAX_SAFE_INTEGER || Object.is(value, -0) ? Number.NaN : 0;
  if (typeof value !== "object" || value === null) return 0;
  if (depth >= maxDepth) return Number.NaN;
  let count = 0;
  if (Array.isArray(value)) for (const item of value) count += countStrings(item, depth + 1, hasEscapes);
  else {
    for (const key in value) {
      // In Node 24.9, `JSON.parse` can mistake an escaped key for one with a literal backslash that it has seen before.
      if (hasEscapes && key.includes("\\")) return Number.NaN;
      count += 1 + countStrings((value as Record<string, unknown>)[key], depth + 1, hasEscapes);
    }
  }
  return count;
}

/** Counts the quotes that are not escaped. */
function countQuotes(text: string): number {
  let count = 0;
  for (let at = text.indexOf('"'); at !== -1; at = text.indexOf('"', at + 1)) {
    let start = at;
    while (start > 0 && text.charCodeAt(start - 1) === backslash) start--;
    if ((at - start) % 2 === 0) count++;
  }
  return count;
}

/** True for a valid document that `JSON.stringify` writes exactly, so that it need not be copied by `toPlain` first. */
export function isNativeJson(value: unknown, depth = 0): boolean {
  if (typeof value === "string") return value.isWellFormed();
  if (typeof value === "number") return Math.abs(value) <= Number.MAX_SAFE_INTEGER;
  if (typeof value === "boolean" || value === null) return true;
  if (typeof value !== "object" || depth >= maxDepth) return false;
  if (Array.isArray(value)) return value.every((item) => isNativeJson(item, depth + 1));
  if (Object.getPrototypeOf(value) !== Object.prototype) return false;
  for (const key in value)
    if (!key.isWellFormed() || !isNativeJson((value as Record<string, unknown>)[key], depth + 1)) return false;
  return true;
}

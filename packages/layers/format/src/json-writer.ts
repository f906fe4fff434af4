import type { PlainValue } from "@revoada/fabric";
import { stringifyJson } from "@revoada/utils";

/** Writes a value as `JSON.stringify` does, and whole numbers beyond 2^53 - 1 with all their digits. */
export function writeJson(value: PlainValue, indent = 0): string {
  return stringifyJson(value, indent);
}

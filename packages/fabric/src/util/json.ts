/** `JSON.rawJSON`, which Node has and the types of TypeScript lack. */
type RawJson = typeof JSON & { rawJSON(text: string): unknown };

function withDigits(_key: string, value: unknown): unknown {
  return typeof value === "bigint" ? (JSON as RawJson).rawJSON(String(value)) : value;
}

/** `JSON.stringify` for values that may hold a `bigint`, which is written with all its digits. */
export function stringifyJson(value: unknown, indent?: number): string {
  try {
    // A replacer disables the fast path, and hardly any value needs it.
    return JSON.stringify(value, undefined, indent);
  } catch {
    return JSON.stringify(value, withDigits, indent);
  }
}

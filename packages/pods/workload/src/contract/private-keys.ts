import { InvalidValueError } from "@revoada/fabric";

/** The range of all keys with a prefix. */
export function prefixRange(prefix: string): { readonly start: Uint8Array; readonly end: Uint8Array } {
  const start = new TextEncoder().encode(prefix);
  const end = start.slice();
  end[end.length - 1] = (end.at(-1) as number) + 1;
  return { start, end };
}

/** Parses the value of a private key. Throws `FABRIC_INVALID_VALUE`. */
export function parseMap(bytes: Uint8Array, path: string): Readonly<Record<string, unknown>> {
  const text = new TextDecoder().decode(bytes);
  try {
    const value: unknown = JSON.parse(text);
    if (typeof value === "object" && value !== null) return value as Readonly<Record<string, unknown>>;
  } catch {
    // Reported below.
  }
  throw new InvalidValueError(path, text, "a JSON object");
}

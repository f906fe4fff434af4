import { stringifyJson } from "@revoada/utils";

/** FNV-1a, 32 bits. Another `basis` gives another hash. */
export function hash32(text: string, basis = 0x811c9dc5): number {
  let hash = basis;
  for (const byte of new TextEncoder().encode(text)) hash = Math.imul(hash ^ byte, 0x01000193) >>> 0;
  return hash;
}

/** Letters and digits that spell no words, as Kubernetes uses them in generated names. */
const nameAlphabet = "bcdfghjklmnpqrstvwxz2456789";

/** Maps a number from 0 to 1 to a character of generated names. */
export function nameLetter(fraction: number): string {
  return nameAlphabet[Math.floor(fraction * nameAlphabet.length)] as string;
}

/** A short hash that can be part of a name or a label. */
export function nameHash(text: string): string {
  return [...String(hash32(text))].map((digit) => nameAlphabet[digit.charCodeAt(0) % nameAlphabet.length]).join("");
}

function isEmpty(value: unknown): boolean {
  if (value === undefined || value === null) return true;
  return typeof value === "object" && !(value instanceof Uint8Array) && Object.keys(value).length === 0;
}

const minInt64 = -(2n ** 63n);

function ordered(value: unknown): unknown {
  // Earlier releases stored this as a double, whose digits differ. A template must keep its text when it is written again.
  if (value === minInt64) return Number(value);
  if (Array.isArray(value)) return value.map(ordered);
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
  const entries = Object.entries(value)
    .map(([key, item]) => [key, ordered(item)] as const)
    .filter(([, item]) => !isEmpty(item));
  return Object.fromEntries(entries.toSorted(([one], [other]) => (one < other ? -1 : 1)));
}

const texts = new WeakMap<object, string>();

/** Canonical JSON: sorted keys, without null and empty values. Cached, so the value must not change afterwards. */
export function canonicalText(value: object): string {
  const known = texts.get(value);
  if (known !== undefined) return known;
  const text = stringifyJson(ordered(value));
  texts.set(value, text);
  return text;
}

/** Compares two values by {@link canonicalText}. */
export function isSame(one: object | undefined, other: object | undefined): boolean {
  return one === other || canonicalText(one ?? {}) === canonicalText(other ?? {});
}

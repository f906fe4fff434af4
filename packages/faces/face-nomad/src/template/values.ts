/** Go's values in templates: an integer is a `bigint`, a float a `number`, a map or struct a plain object. */

export type TemplateFunction = (...args: unknown[]) => unknown;
export type TemplateFunctions = Readonly<Record<string, TemplateFunction>>;

const maxSize = 4 * 1024 * 1024;

/** A value of a named Go type: it prints and iterates as `value`, and also has fields and methods. */
export class Typed {
  readonly value: unknown;
  readonly members: Readonly<Record<string, unknown>>;
  /** What a missing key of a map yields. */
  readonly zero: unknown;

  constructor(value: unknown, members: Readonly<Record<string, unknown>>, zero?: unknown) {
    this.zero = zero;
    this.value = value;
    this.members = members;
  }
}

export function underlying(value: unknown): unknown {
  return value instanceof Typed ? value.value : value;
}

export function checkSize(size: number): void {
  if (size > maxSize) throw new Error(`the result is larger than ${maxSize} bytes`);
}

/** The approximate size in bytes. Throws above the limit, so it also ends on values that share structure. */
export function sizeOf(value: unknown): number {
  let size = 0;
  for (const pending = [value]; pending.length > 0; checkSize(size)) {
    const next = underlying(pending.pop());
    size += typeof next === "string" ? next.length + 8 : 8;
    if (typeof next === "object") for (const item of Object.values(next ?? {})) pending.push(item);
  }
  return size;
}

export function isTrue(given: unknown): boolean {
  const value = underlying(given);
  return typeof value === "object" ? Object.keys(value ?? {}).length > 0 : Boolean(value);
}

export function ownField(object: unknown, key: string): unknown {
  return Object.hasOwn(object ?? {}, key) ? (object as Record<string, unknown>)[key] : undefined;
}

export function integers(from: bigint, to: bigint): bigint[] {
  checkSize(Number(to - from) * 8);
  return Array.from({ length: Number(to - from) }, (_, index) => from + BigInt(index));
}

/** The keys and elements that `range` visits. Maps are sorted by key. */
export function entriesOf(given: unknown): (readonly [bigint | string, unknown])[] {
  const value = underlying(given) ?? [];
  if (typeof value === "bigint") return entriesOf(integers(0n, value));
  if (typeof value !== "object") throw new Error(`can't iterate over ${textOf(value)}`);
  if (Array.isArray(value)) return value.map((item, index) => [BigInt(index), item]);
  return Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
}

export function listOf(value: unknown): unknown[] {
  return entriesOf(value).map(([, item]) => underlying(item));
}

/** Go's `%v`. */
export function textOf(given: unknown): string {
  const value = underlying(given) ?? "<nil>";
  if (typeof value !== "object") return (value as string | number | bigint | boolean).toString();
  if (Array.isArray(value)) return `[${value.map(textOf).join(" ")}]`;
  return `map[${entriesOf(value)
    .map(([key, item]) => `${key}:${textOf(item)}`)
    .join(" ")}]`;
}

export function numberOf(value: unknown): number | bigint {
  if (typeof value !== "number" && typeof value !== "bigint")
    throw new Error(`expected a number, got "${textOf(value)}"`);
  return value;
}

/** Converts to what `JSON.stringify` takes, with sorted keys. */
export function jsonOf(given: unknown): unknown {
  const value = underlying(given) ?? null;
  if (typeof value !== "object" || value === null) return typeof value === "bigint" ? Number(value) : value;
  return Array.isArray(value)
    ? value.map(jsonOf)
    : Object.fromEntries(entriesOf(value).map(([key, item]) => [key, jsonOf(item)]));
}

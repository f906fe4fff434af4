// Decoders for untrusted JSON. They follow Go: field names match in any case, unknown fields are ignored, and null means absent.
import { describeValue } from "@revoada/fabric/internal";
import { spend } from "@revoada/format";
import { fail } from "./errors.ts";

/** Checks a value and fills in its defaults. Throws a 400 that names `path`. */
export type Decoder<Value> = (value: unknown, path: string) => Value;
export type Fields<Value = unknown> = Readonly<Record<string, Value>>;

export function isFields(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function isAbsent(value: unknown): value is null | undefined {
  return value === undefined || value === null;
}

function checked<Value>(expected: string, test: (value: unknown) => boolean, fallback: Value): Decoder<Value> {
  return (value, path) => {
    spend(10);
    if (isAbsent(value)) return fallback;
    return test(value)
      ? (value as Value)
      : fail(400, `${path || "body"}: expected ${expected}, got ${describeValue(value)}`);
  };
}

export const text: Decoder<string> = checked("a string", (value) => typeof value === "string", "");
export const base64: Decoder<string> = checked(
  "base64",
  (value) => typeof value === "string" && value.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(value),
  "",
);
export const integer: Decoder<number> = checked(
  "an integer",
  (value) => Number.isInteger(value) && Math.abs(value as number) < 2 ** 63,
  0,
);
export const flag: Decoder<boolean> = checked("a boolean", (value) => typeof value === "boolean", false);
export const object: Decoder<Fields> = checked("an object", isFields, {});
const array = checked<readonly unknown[]>("a list", Array.isArray, []);

/** Uses `fallback` for an absent value. */
export function or<Value>(decode: Decoder<Value>, fallback: Value): Decoder<Value> {
  return (value, path) => (isAbsent(value) ? fallback : decode(value, path));
}

/** Uses `fallback` for an absent or empty string. */
export function textOr(fallback: string): Decoder<string> {
  return (value, path) => text(value, path) || fallback;
}

export function optional<Value>(decode: Decoder<Value>): Decoder<Value | null> {
  return or<Value | null>(decode, null);
}

export function list<Value>(decode: Decoder<Value>): Decoder<readonly Value[]> {
  return (value, path) => array(value, path).map((item, index) => decode(item, `${path}[${index}]`));
}

/** A list, or a single item: HCL has a list of blocks where JSON may have one object. */
export function blocks<Value>(decode: Decoder<Value>): Decoder<readonly Value[]> {
  return (value, path) => list(decode)([value ?? []].flat(), path);
}

export function mapValues<From, To>(
  fields: Fields<From>,
  change: (value: From, key: string) => To,
): Record<string, To> {
  return Object.fromEntries(Object.entries(fields).map(([key, value]) => [key, change(value, key)]));
}

/** Looks up a key that a user chose, which may be `constructor`. */
export function own<Value>(fields: Fields<Value>, key: string): Value | undefined {
  return Object.hasOwn(fields, key) ? fields[key] : undefined;
}

export function map<Value>(decode: Decoder<Value>): Decoder<Fields<Value>> {
  return (value, path) => mapValues(object(value, path), (item, key) => decode(item, `${path}.${key}`));
}

export const texts: Decoder<readonly string[]> = list(text);
export const textMap: Decoder<Fields<string>> = map(text);

/** Moves fields whose key differs from one of `names` only in case to that name. Of several spellings, the last one counts. */
function respelled(fields: Fields, names: readonly string[]): Fields {
  const nameOf = (key: string): string =>
    names.includes(key)
      ? key
      : (names.find((name) => name.length === key.length && name.toLowerCase() === key.toLowerCase()) ?? key);
  const keys = Object.keys(fields);
  if (keys.every((key) => nameOf(key) === key)) return fields;
  return Object.fromEntries(keys.map((key) => [nameOf(key), fields[key]]));
}

/** Decodes an object field by field. Absent fields come from `defaults`, else from their decoder. */
export function struct<Value>(
  decoders: { readonly [Key in keyof Value]: Decoder<Value[Key]> },
  defaults: NoInfer<Partial<Value>> = {},
): Decoder<Value> {
  const names = Object.keys(decoders);
  return (value, path) => {
    const given = respelled(object(value, path), names);
    const decoded = { ...decoders } as Record<string, unknown>;
    for (const key in decoders) {
      const item = given[key] ?? defaults[key];
      decoded[key] = decoders[key](item, path === "" ? key : `${path}.${key}`);
    }
    return decoded as Value;
  };
}

export function pick<Value, Key extends keyof Value>(value: Value, ...keys: readonly Key[]): Pick<Value, Key> {
  return Object.fromEntries(keys.map((key) => [key, value[key]])) as Pick<Value, Key>;
}

export function omit<Value extends object, Key extends keyof Value>(
  value: Value,
  ...keys: readonly Key[]
): Omit<Value, Key> {
  return Object.fromEntries(Object.entries(value).filter(([key]) => !keys.includes(key as Key))) as Omit<Value, Key>;
}

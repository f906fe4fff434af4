import type { PlainValue } from "@revoada/fabric";
import type { ScopedBlock } from "@revoada/format/hcl";
import {
  asBool,
  asInteger,
  asList,
  asObject,
  asString,
  HclValueError,
  parseDurationNs,
} from "@revoada/format/internal/hcl";

/** An object of Nomad's JSON API. */
export type ApiObject = Record<string, PlainValue>;

/** How an argument is converted, and its value when it is absent. */
export interface ValueType {
  readonly zero: PlainValue;
  readonly convert: (value: PlainValue) => PlainValue;
}

/** Where a field of an API object comes from. */
export type Field =
  | { readonly kind: "label" }
  | { readonly kind: "constant"; readonly value: PlainValue }
  | { readonly kind: "argument"; readonly name: string; readonly type: ValueType; readonly isRequired: boolean }
  | { readonly kind: "map"; readonly name: string; readonly type: ValueType; readonly allowsArgument: boolean }
  | { readonly kind: "block" | "blocks" | "blocks-by-label"; readonly name: string; readonly schema: Schema };

/** Maps a block to an API object. `finish` applies the rules that involve several fields. */
export interface Schema {
  readonly fields: Readonly<Record<string, Field>>;
  readonly finish: (object: ApiObject, block: ScopedBlock) => ApiObject;
}

export function schema(fields: Schema["fields"], finish: Schema["finish"] = (object) => object): Schema {
  return { fields, finish };
}

export const string: ValueType = { zero: "", convert: asString };
export const bool: ValueType = { zero: false, convert: asBool };
export const integer: ValueType = { zero: 0, convert: asInteger };
export const duration: ValueType = {
  zero: 0,
  convert: (value) => (typeof value === "string" ? parseDurationNs(value) : asInteger(value)),
};
export const strings: ValueType = listOf(string);
export const stringMap: ValueType = mapOf(string);
export const anyMap: ValueType = mapOf({ zero: null, convert: withoutBigints });

export function integerIn(min: number, max: number): ValueType {
  const convert = (value: PlainValue): number => {
    const number = asInteger(value);
    if (number < min || number > max) throw new HclValueError(`value must be between ${min} and ${max}`);
    return number;
  };
  return { zero: 0, convert };
}

/** A type that accepts null, and gives `zero` for it and for an absent argument. */
export function optional({ convert }: Pick<ValueType, "convert">, zero: PlainValue = null): ValueType {
  return { zero, convert: (value) => (value === null ? zero : convert(value)) };
}

export function listOf({ convert }: ValueType): ValueType {
  return optional({ convert: (value) => asList(value).map(convert) });
}

export function mapOf({ convert }: ValueType): ValueType {
  return optional({
    convert: (value) => Object.fromEntries(Object.entries(asObject(value)).map(([key, item]) => [key, convert(item)])),
  });
}

/** The API is plain JSON, whose numbers are doubles. */
function withoutBigints(value: PlainValue): PlainValue {
  return JSON.parse(
    JSON.stringify(value, (_, item: unknown) => (typeof item === "bigint" ? Number(item) : item)),
  ) as PlainValue;
}

export const label: Field = { kind: "label" };
/** A field that job files cannot set. */
export const unset = (value: PlainValue = null): Field => ({ kind: "constant", value });
export const argument = (name: string, type: ValueType): Field => ({ kind: "argument", name, type, isRequired: false });
export const required = (name: string, type: ValueType): Field => ({ kind: "argument", name, type, isRequired: true });
/** A block with arbitrary keys. */
export const map = (name: string, type: ValueType): Field => ({ kind: "map", name, type, allowsArgument: false });
/** Either `env { … }` or `env = { … }`. */
export const mapOrArgument = (name: string): Field => ({ kind: "map", name, type: stringMap, allowsArgument: true });
export const block = (name: string, inner: Schema): Field => ({ kind: "block", name, schema: inner });
export const blocks = (name: string, inner: Schema): Field => ({ kind: "blocks", name, schema: inner });
export const blocksByLabel = (name: string, inner: Schema): Field => ({ kind: "blocks-by-label", name, schema: inner });

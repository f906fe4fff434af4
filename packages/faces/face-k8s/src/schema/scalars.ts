/** Parsing and normalization of scalar types. */
import { doubleOf } from "@revoada/format";
import { readDuration, stringifyJson, writeDuration } from "@revoada/utils";
import { readQuantity, writeQuantity } from "@revoada/workload/internal/objects";
import { BodyInvalidError } from "./errors.ts";
import { isMap, isNumeric } from "../api/object.ts";
import { normalMicroTime, normalTime } from "./times.ts";
import type { ScalarName } from "./type-table.ts";

/** A field's location for messages: `DeploymentSpec.spec.replicas`. */
export type DescribePlace = () => string;

type ReadScalar = (value: unknown, place: DescribePlace) => unknown;

const maxInt32 = 2 ** 31;

/** The name of a value's type in the messages of Go's decoder. */
function jsonTypeName(value: unknown): string {
  if (Array.isArray(value)) return "array";
  if (value === null) return "null";
  return typeof value === "boolean" ? "bool" : typeof value;
}

/** Go's error for a type mismatch. */
export function wrongType(value: unknown, goType: string, place: DescribePlace): BodyInvalidError {
  const shown = isNumeric(value) ? `number ${value}` : jsonTypeName(value);
  const found = isNumeric(value) && goType === "string" ? "number" : shown;
  return new BodyInvalidError(`json: cannot unmarshal ${found} into Go struct field ${place()} of type ${goType}`);
}

function int32(value: unknown, place: DescribePlace): number {
  if (typeof value === "number" && Number.isInteger(value) && value >= -maxInt32 && value < maxInt32) return value;
  throw wrongType(value, "int32", place);
}

function int64(value: unknown, place: DescribePlace): unknown {
  if (Number.isSafeInteger(value) || (typeof value === "bigint" && BigInt.asIntN(64, value) === value)) return value;
  throw wrongType(value, "int64", place);
}

function float64(value: unknown, place: DescribePlace): number | bigint {
  if (isNumeric(value)) return doubleOf(Number(value));
  throw wrongType(value, "float64", place);
}

function ofType(name: "string" | "boolean", goType: string): ReadScalar {
  return (value, place) => {
    if (typeof value !== name) throw wrongType(value, goType, place);
    return value;
  };
}

/** Padded base64. Line breaks are ignored, as in Go. */
/** A repeated group would overflow the stack on megabytes. */
const isBase64 = (text: string): boolean => text.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(text);

function bytes(value: unknown, place: DescribePlace): string {
  if (typeof value !== "string") throw wrongType(value, "[]uint8", place);
  const text = /[\r\n]/.test(value) ? value.replaceAll(/[\r\n]/g, "") : value;
  if (!isBase64(text)) {
    const wrong = text.search(/[^A-Za-z0-9+/]/);
    throw new BodyInvalidError(`illegal base64 data at input byte ${wrong === -1 ? text.length : wrong}`);
  }
  return text;
}

function quantity(value: unknown): string {
  const text = typeof value === "string" ? value.trim() : stringifyJson(value);
  const found = readQuantity(text);
  if (found !== undefined) return writeQuantity(found);
  const rule = "^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$";
  const known = new RegExp(rule).test(text);
  throw new BodyInvalidError(
    known ? "unable to parse quantity's suffix" : `quantities must match the regular expression '${rule}'`,
  );
}

function time(normal: (text: string) => string | undefined, layout: string): ReadScalar {
  return (value, place) => {
    if (typeof value !== "string") throw wrongType(value, "string", place);
    const found = normal(value);
    if (found !== undefined) return found;
    const shown = JSON.stringify(value);
    throw new BodyInvalidError(`parsing time ${shown} as "${layout}": cannot parse ${shown} as "2006"`);
  };
}

function duration(value: unknown, place: DescribePlace): string {
  if (typeof value !== "string") throw wrongType(value, "string", place);
  const found = readDuration(value);
  if (found === undefined) throw new BodyInvalidError(`time: invalid duration ${JSON.stringify(value)}`);
  return writeDuration(found);
}

/** Reads one value of each type but those that hold schemas. */
const readers: Readonly<Record<Exclude<ScalarName, `JSONSchema${string}`>, ReadScalar>> = {
  string: ofType("string", "string"),
  bool: ofType("boolean", "bool"),
  int32,
  int64,
  float64,
  bytes,
  Quantity: quantity,
  IntOrString: (value, place) => (typeof value === "string" ? value : int32(value, place)),
  RawExtension: (value) => value,
  JSON: (value) => value,
  Time: time(normalTime, "2006-01-02T15:04:05Z07:00"),
  MicroTime: time(normalMicroTime, "2006-01-02T15:04:05.000000Z07:00"),
  Duration: duration,
  FieldsV1: (value, place) => {
    if (!isMap(value)) throw wrongType(value, "v1.FieldsV1", place);
    return value;
  },
};

/** Normalizes a scalar. Throws {@link BodyInvalidError} on a type mismatch. */
export function readScalar(
  name: Exclude<ScalarName, `JSONSchema${string}`>,
  value: unknown,
  place: DescribePlace,
): unknown {
  return readers[name](value, place);
}

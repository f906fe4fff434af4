/** The JSON mapping of proto3. The conversions of protobufjs would turn a malformed value into zero, and so into another request. */
import { isRecord, messageOf } from "@revoada/utils";
import protobuf from "protobufjs";
import { bigintOf, type Int64, int64 } from "../core/int64.ts";
import { StatusError } from "../core/status.ts";
import type { MessageType } from "./schema.ts";

const maxDepth = 100;
const jsonNames = new Map<protobuf.Field, string>();

/** etcd names its fields in snake case, except in the messages that the schema marks. */
export function jsonName(field: protobuf.Field): string {
  let name = jsonNames.get(field);
  if (name !== undefined) return name;
  const isKept = field.parent?.getOption("(camelCase)") === true;
  name = isKept ? field.name : field.name.replace(/(?<=[a-z])[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
  jsonNames.set(field, name);
  return name;
}

/** Lease ids exceed the precision of a number. */
function keepDigits(_key: string, value: unknown, context?: { readonly source?: string }): unknown {
  return typeof value === "number" && !Number.isSafeInteger(value) ? context?.source : value;
}

/** Decodes a request. As in etcd, unknown fields are skipped, and an empty text is an empty message. */
export function parseJson(type: MessageType, text: string): object {
  let value: unknown;
  try {
    value = JSON.parse(text.trim() || "{}", /\d{16}/.test(text) ? keepDigits : undefined);
  } catch (error) {
    throw new StatusError("InvalidArgument", `invalid JSON: ${messageOf(error)}`);
  }
  const message = readMessage(type, value, 0);
  if (message === undefined) throw new StatusError("InvalidArgument", "the request is not a JSON object");
  return message;
}

function readMessage(type: MessageType, json: unknown, depth: number): object | undefined {
  if (!isRecord(json) || Array.isArray(json) || depth > maxDepth) return undefined;
  const values: Record<string, unknown> = {};
  for (const field of type.fieldsArray) {
    const given = json[jsonName(field)] ?? json[field.name];
    if (given === undefined || given === null) continue;
    const items = (Array.isArray(given) ? given : [given]).map((item) => readValue(field, item, depth));
    if (Array.isArray(given) !== field.repeated || items.includes(undefined))
      throw new StatusError("InvalidArgument", `invalid value for ${field.type} field ${jsonName(field)}`);
    values[field.name] = field.repeated ? items : items[0];
  }
  return type.create(values);
}

function readValue({ type, resolvedType }: protobuf.Field, json: unknown, depth: number): unknown {
  if (resolvedType instanceof protobuf.Type) return readMessage(resolvedType, json, depth + 1);
  if (type === "bool") return typeof json === "boolean" ? json : undefined;
  if (type === "string") return typeof json === "string" ? json : undefined;
  if (type === "bytes") {
    const isBase64 = typeof json === "string" && /^[\w+/\r\n-]*(?:==?\r?\n?)?$/.test(json);
    return isBase64 ? Buffer.from(json, "base64") : undefined;
  }
  if (typeof json !== "string" && typeof json !== "number") return undefined;
  if (resolvedType !== null) {
    if (Number.isInteger(json)) return json;
    return Object.hasOwn(resolvedType.values, json) ? resolvedType.values[json] : undefined;
  }
  if (!/^-?\d{1,20}$/.test(String(json))) return undefined;
  const value = BigInt(json);
  return value === (type === "uint64" ? BigInt.asUintN(64, value) : BigInt.asIntN(64, value))
    ? int64(value)
    : undefined;
}

/** A response as plain data, without the fields that have their default. */
export function toJson(type: MessageType, message: object): Record<string, unknown> {
  const json: Record<string, unknown> = {};
  for (const field of type.fieldsArray) {
    const value = (message as Record<string, unknown>)[field.name];
    if (!value || (value as { length?: number }).length === 0) continue;
    const written = Array.isArray(value) ? value.map((item) => writeValue(field, item)) : writeValue(field, value);
    if (!(field.long && written === "0")) json[jsonName(field)] = written;
  }
  return json;
}

function writeValue({ type, resolvedType }: protobuf.Field, value: unknown): unknown {
  if (resolvedType instanceof protobuf.Type) return toJson(resolvedType, value as object);
  if (resolvedType !== null) return resolvedType.valuesById[value as number];
  if (value instanceof Uint8Array) return value.toBase64();
  if (type === "uint64") return String(BigInt.asUintN(64, bigintOf(value as Int64)));
  return type === "int64" ? String(bigintOf(value as Int64)) : value;
}

/**
 * Reads the bodies that kubectl and client-go send as `application/vnd.kubernetes.protobuf`.
 */
import { integerOf, readJson, spend } from "@revoada/format";
import { writeDuration } from "@revoada/utils";
import { typeOfKind } from "./api-resources.ts";
import { apiTypes } from "./api-types.ts";
import { BodyInvalidError } from "./errors.ts";
import type { Json } from "../api/object.ts";
import { ProtobufReader, type WireType } from "./protobuf-wire.ts";
import { shapeBody } from "./shape.ts";
import { writeMicroseconds, writeSeconds } from "./times.ts";
import type { FieldSchema, ScalarName, TypeReference } from "./type-table.ts";

/** The magic prefix: `k8s` and a zero byte. */
export const protobufMagic: Uint8Array = Uint8Array.of(0x6b, 0x38, 0x73, 0);

const schemaType = "apiextensions.v1.JSONSchemaProps";
const maxDepth = 250;

/** Calls `visit` for each field, and skips those that it does not read. */
function eachField(
  bytes: Uint8Array,
  visit: (number: number, reader: ProtobufReader, wire: WireType) => boolean,
): void {
  const reader = new ProtobufReader(bytes);
  for (let field = reader.next(); field !== undefined; field = reader.next()) {
    spend(20);
    if (!visit(field.number, reader, field.wire)) reader.skip(field.wire);
  }
}

/** A message whose fields are all integers, texts or bytes, by their numbers. */
function plainMessage(bytes: Uint8Array): ReadonlyMap<number, bigint | Uint8Array> {
  const fields = new Map<number, bigint | Uint8Array>();
  eachField(bytes, (number, reader, wire) => {
    if (wire !== 0 && wire !== 2) return false;
    fields.set(number, wire === 0 ? reader.varint() : reader.bytes());
    return true;
  });
  return fields;
}

function int64Of(value: bigint | Uint8Array | undefined): bigint {
  return typeof value === "bigint" ? BigInt.asIntN(64, value) : 0n;
}

function numberOf(value: bigint | Uint8Array | undefined): number {
  return Number(int64Of(value));
}

/** RFC 3339 has the years 0 to 9999. */
function secondsOf(value: bigint | Uint8Array | undefined): number {
  const seconds = numberOf(value);
  if (seconds < -62_167_219_200 || seconds > 253_402_300_799)
    throw new BodyInvalidError(`the time ${seconds} is out of range`);
  return seconds;
}

function textOf(value: bigint | Uint8Array | undefined): string {
  return value instanceof Uint8Array ? new TextDecoder().decode(value) : "";
}

function jsonOf(value: bigint | Uint8Array | undefined): unknown {
  const text = textOf(value);
  if (text === "") return null;
  spend(4 * text.length);
  try {
    return readJson(text);
  } catch (error) {
    throw new BodyInvalidError(`a field that holds JSON cannot be read: ${(error as Error).message}`, { cause: error });
  }
}

/** Types that are messages in protobuf and single values in JSON. */
function scalarMessage(name: ScalarName, bytes: Uint8Array, depth: number): unknown {
  const fields = plainMessage(bytes);
  switch (name) {
    case "Quantity":
      return textOf(fields.get(1));
    case "IntOrString":
      return numberOf(fields.get(1)) === 1 ? textOf(fields.get(3)) : numberOf(fields.get(2));
    case "Time":
      return bytes.length === 0 ? null : writeSeconds(secondsOf(fields.get(1)));
    case "MicroTime":
      return bytes.length === 0 ? null : writeMicroseconds(secondsOf(fields.get(1)), numberOf(fields.get(2)) | 0);
    case "Duration":
      return writeDuration(int64Of(fields.get(1)));
    case "JSONSchemaPropsOrBool":
      if (!fields.has(2)) return numberOf(fields.get(1)) === 1;
      return schemaOf(fields.get(2), depth);
    case "JSONSchemaPropsOrArray":
      return fields.has(1) ? schemaOf(fields.get(1), depth) : repeatedSchemas(bytes, depth);
    case "JSONSchemaPropsOrStringArray":
      return fields.has(1) ? schemaOf(fields.get(1), depth) : repeatedTexts(bytes, 2);
    default:
      return jsonOf(fields.get(1));
  }
}

function schemaOf(value: bigint | Uint8Array | undefined, depth: number): unknown {
  return value instanceof Uint8Array ? decodeStruct(schemaType, value, depth + 1) : {};
}

function repeatedSchemas(bytes: Uint8Array, depth: number): readonly unknown[] {
  const schemas: unknown[] = [];
  eachField(bytes, (number, reader) => number === 2 && schemas.push(schemaOf(reader.bytes(), depth)) > 0);
  return schemas;
}

function repeatedTexts(bytes: Uint8Array, wanted: number): readonly string[] {
  const texts: string[] = [];
  eachField(bytes, (number, reader) => number === wanted && texts.push(reader.text()) > 0);
  return texts;
}

function decodeValue(type: TypeReference, reader: ProtobufReader, wire: WireType, depth: number): unknown {
  if (type.kind === "struct") return decodeStruct(type.name, reader.bytes(), depth + 1);
  // A list within a map is a message that holds its items.
  if (type.kind === "list") return repeatedTexts(reader.bytes(), 1);
  if (type.kind === "map") throw new BodyInvalidError("proto: a map cannot be an element");
  if (type.name === "string") return reader.text();
  if (type.name === "bytes") return reader.bytes().toBase64();
  if (type.name === "float64") return reader.double();
  if (wire === 0) {
    const value = reader.varint();
    return type.name === "bool" ? value !== 0n : integerOf(int64Of(value));
  }
  return scalarMessage(type.name, reader.bytes(), depth);
}

function decodeEntry(element: TypeReference, bytes: Uint8Array, depth: number): readonly [string, unknown] {
  let key = "";
  let value: unknown = null;
  eachField(bytes, (number, reader, wire) => {
    if (number === 1) key = reader.text();
    else if (number === 2) value = decodeValue(element, reader, wire, depth);
    return number === 1 || number === 2;
  });
  return [key, value];
}

function addField(object: Json, field: FieldSchema, reader: ProtobufReader, wire: WireType, depth: number): void {
  const { name, type } = field;
  if (name === "~") Object.assign(object, decodeValue(type, reader, wire, depth));
  else if (type.kind === "map") {
    const [key, value] = decodeEntry(type.element, reader.bytes(), depth);
    if (key === "__proto__") throw new BodyInvalidError('the key "__proto__" is refused');
    object[name] ??= {};
    (object[name] as Json)[key] = value;
  } else if (type.kind === "list" && !type.wrapped) {
    object[name] ??= [];
    (object[name] as unknown[]).push(decodeValue(type.element, reader, wire, depth));
  } else object[name] = decodeValue(type, reader, wire, depth);
}

function isOfWire(type: TypeReference, wire: WireType): boolean {
  const element = type.kind === "list" && !type.wrapped ? type.element : type;
  if (element.kind !== "scalar") return wire === 2;
  if (element.name === "float64") return wire === 1;
  return wire === (["int32", "int64", "bool"].includes(element.name) ? 0 : 2);
}

function decodeStruct(typeName: string, bytes: Uint8Array, depth: number): Json {
  if (depth > maxDepth) throw new BodyInvalidError(`the body has more than ${maxDepth} levels`);
  const { numbered } = apiTypes.struct(typeName);
  const object: Json = {};
  eachField(bytes, (number, reader, wire) => {
    const field = numbered.get(number);
    if (field === undefined) return false;
    if (!isOfWire(field.type, wire))
      throw new BodyInvalidError(`proto: wrong wireType = ${wire} for field ${field.name}`);
    addField(object, field, reader, wire, depth);
    return true;
  });
  return object;
}

/** True if a body has the protobuf prefix. */
function isProtobuf(bytes: Uint8Array): boolean {
  return protobufMagic.every((byte, index) => bytes[index] === byte);
}

/** Decodes an object. Throws {@link BodyInvalidError} for malformed bytes or an unknown kind. */
export function decodeProtobuf(bytes: Uint8Array): Json {
  if (!isProtobuf(bytes))
    throw new BodyInvalidError(
      "provided data does not appear to be a protobuf message, expected prefix [107 56 115 0]",
    );
  const envelope = plainMessage(bytes.subarray(protobufMagic.length));
  const typeMeta = envelope.get(1);
  const names = plainMessage(typeMeta instanceof Uint8Array ? typeMeta : new Uint8Array());
  const apiVersion = textOf(names.get(1));
  const kind = textOf(names.get(2));
  const type = typeOfKind(apiVersion, kind);
  if (type === undefined)
    throw new BodyInvalidError(
      `no kind ${JSON.stringify(kind)} is registered for version ${JSON.stringify(apiVersion)}`,
    );
  const raw = envelope.get(2);
  const object = decodeStruct(type, raw instanceof Uint8Array ? raw : new Uint8Array(), 0);
  return { apiVersion, kind, ...shapeBody(type, object).object };
}

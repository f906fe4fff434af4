/** Encodes responses for clients that accept only protobuf. */
import { readDuration, stringifyJson } from "@revoada/utils";
import { typeOfKind } from "./api-resources.ts";
import { apiTypes } from "./api-types.ts";
import { isMap, type Json } from "../api/object.ts";
import { protobufMagic } from "./protobuf-decode.ts";
import { ProtobufWriter } from "./protobuf-wire.ts";
import { timeParts } from "./times.ts";
import type { FieldSchema, ScalarName, TypeReference } from "./type-table.ts";

const schemaType = "apiextensions.v1.JSONSchemaProps";

function message(write: (writer: ProtobufWriter) => void): Uint8Array {
  const writer = new ProtobufWriter();
  write(writer);
  return writer.finish();
}

function schemaMessage(value: unknown): Uint8Array {
  return encodeStruct(schemaType, value as Json);
}

/** Types that are single values in JSON and messages in protobuf. */
function scalarMessage(name: ScalarName, value: unknown): Uint8Array {
  return message((writer) => {
    switch (name) {
      case "Quantity":
        return writer.text(1, String(value));
      case "IntOrString":
        writer.varint(1, typeof value === "string" ? 1n : 0n);
        writer.varint(2, typeof value === "number" ? BigInt(value) : 0n);
        return writer.text(3, typeof value === "string" ? value : "");
      case "Time":
      case "MicroTime": {
        const { seconds, nanos } = timeParts(String(value));
        writer.varint(1, BigInt(seconds));
        return writer.varint(2, name === "Time" ? 0n : BigInt(nanos));
      }
      case "Duration":
        return writer.varint(1, readDuration(String(value)) ?? 0n);
      case "JSONSchemaPropsOrBool":
        writer.varint(1, value === false ? 0n : 1n);
        return isMap(value) ? writer.bytes(2, schemaMessage(value)) : undefined;
      case "JSONSchemaPropsOrArray":
        if (!Array.isArray(value)) return writer.bytes(1, schemaMessage(value));
        return value.forEach((item) => writer.bytes(2, schemaMessage(item)));
      case "JSONSchemaPropsOrStringArray":
        if (!Array.isArray(value)) return writer.bytes(1, schemaMessage(value));
        return value.forEach((item) => writer.text(2, String(item)));
      default:
        return writer.text(1, stringifyJson(value));
    }
  });
}

function writeValue(writer: ProtobufWriter, number: number, type: TypeReference, value: unknown): void {
  if (type.kind === "struct") return writer.bytes(number, encodeStruct(type.name, value as Json));
  if (type.kind === "list") {
    const items = value as readonly unknown[];
    return writer.bytes(
      number,
      message((inner) => items.forEach((item) => writeValue(inner, 1, type.element, item))),
    );
  }
  if (type.kind === "map") return undefined;
  if (type.name === "string") return writer.text(number, String(value));
  if (type.name === "bytes") return writer.bytes(number, Buffer.from(String(value), "base64"));
  if (type.name === "float64") return writer.double(number, Number(value));
  if (type.name === "bool") return writer.varint(number, value === true ? 1n : 0n);
  if (type.name === "int32" || type.name === "int64") return writer.varint(number, BigInt(value as number));
  return writer.bytes(number, scalarMessage(type.name, value));
}

function writeField(writer: ProtobufWriter, { number, type }: FieldSchema, value: unknown): void {
  if (type.kind === "map") {
    for (const [key, item] of Object.entries(value as Json).toSorted(([one], [other]) => (one < other ? -1 : 1)))
      writer.bytes(
        number,
        message((entry) => {
          entry.text(1, key);
          writeValue(entry, 2, type.element, item);
        }),
      );
  } else if (type.kind === "list" && !type.wrapped) {
    for (const item of value as readonly unknown[]) writeValue(writer, number, type.element, item);
  } else writeValue(writer, number, type, value);
}

function encodeStruct(typeName: string, object: Json): Uint8Array {
  return message((writer) => {
    const { numbered } = apiTypes.struct(typeName);
    for (const field of [...numbered.values()].toSorted((one, other) => one.number - other.number)) {
      const value = field.name === "~" ? object : object[field.name];
      if (value !== undefined && value !== null) writeField(writer, field, value);
    }
  });
}

/** Writes an object; undefined for a kind that has no message, such as a custom resource or a Table. */
export function encodeProtobuf(object: Readonly<Json>): Uint8Array | undefined {
  const apiVersion = String(object["apiVersion"]);
  const kind = String(object["kind"]);
  const type = typeOfKind(apiVersion, kind);
  if (type === undefined || apiTypes.struct(type).numbered.size === 0) return undefined;
  const body = message((writer) => {
    writer.bytes(
      1,
      message((names) => {
        names.text(1, apiVersion);
        names.text(2, kind);
      }),
    );
    writer.bytes(2, encodeStruct(type, object));
    writer.text(3, "");
    writer.text(4, "");
  });
  return Buffer.concat([protobufMagic, body]);
}

/**
 * Encodes OpenAPI v2 as protobuf, the only form that client-go requests.
 *
 * Field numbers are from `OpenAPIv2.proto` in `github.com/google/gnostic`.
 */
import { stringifyJson } from "@revoada/utils";
import { isMap, type Json } from "../../api/object.ts";
import { ProtobufWriter } from "../protobuf-wire.ts";

/** Writes a value as a field of a message. */
type WriteField = (writer: ProtobufWriter, number: number, value: unknown) => void;
type Message = Readonly<Record<string, readonly [number, WriteField]>>;

const text: WriteField = (writer, number, value) => writer.text(number, String(value));
const flag: WriteField = (writer, number, value) => writer.varint(number, value === true ? 1n : 0n);
const integer: WriteField = (writer, number, value) => writer.varint(number, BigInt(value as number));
const double: WriteField = (writer, number, value) => writer.double(number, value as number);

function message(write: (inner: ProtobufWriter, value: unknown) => void): WriteField {
  return (writer, number, value) => {
    const inner = new ProtobufWriter();
    write(inner, value);
    writer.bytes(number, inner.finish());
  };
}

/** `Any` holds YAML, of which JSON is a subset. */
const any = message((inner, value) => inner.text(2, stringifyJson(value)));

const repeated =
  (field: WriteField): WriteField =>
  (writer, number, value) => {
    for (const item of value as readonly unknown[]) field(writer, number, item);
  };

/** A field in a wrapper message. */
const wrapped = (number: number, field: WriteField): WriteField =>
  message((inner, value) => field(inner, number, value));

/** A map as a list of names with values. */
const named =
  (field: WriteField): WriteField =>
  (writer, number, value) => {
    for (const entry of Object.entries(value as Json))
      message((inner) => {
        inner.text(1, entry[0]);
        field(inner, 2, entry[1]);
      })(writer, number, undefined);
  };

/** A message whose fields have those numbers; names that begin with `x-` go into the field of extensions. */
function struct(fields: () => Message, extensions: number): WriteField {
  return message((inner, value) => {
    const known = fields();
    for (const [name, item] of Object.entries(value as Json)) {
      const field = known[name];
      if (field !== undefined) field[1](inner, field[0], item);
      else if (name.startsWith("x-")) named(any)(inner, extensions, { [name]: item });
    }
  });
}

const schema: WriteField = struct(() => schemaFields, 31);
const schemaOrFlag = message((inner, value) => (isMap(value) ? schema : flag)(inner, isMap(value) ? 1 : 2, value));

const schemaFields: Message = {
  $ref: [1, text],
  format: [2, text],
  title: [3, text],
  description: [4, text],
  default: [5, any],
  multipleOf: [6, double],
  maximum: [7, double],
  exclusiveMaximum: [8, flag],
  minimum: [9, double],
  exclusiveMinimum: [10, flag],
  maxLength: [11, integer],
  minLength: [12, integer],
  pattern: [13, text],
  maxItems: [14, integer],
  minItems: [15, integer],
  uniqueItems: [16, flag],
  maxProperties: [17, integer],
  minProperties: [18, integer],
  required: [19, repeated(text)],
  enum: [20, repeated(any)],
  additionalProperties: [21, schemaOrFlag],
  type: [22, wrapped(1, text)],
  items: [23, wrapped(1, schema)],
  allOf: [24, repeated(schema)],
  properties: [25, wrapped(1, named(schema))],
  example: [30, any],
};

const bodyParameter = struct(
  () => ({ description: [1, text], name: [2, text], in: [3, text], required: [4, flag], schema: [5, schema] }),
  6,
);
const common: Message = { required: [1, flag], in: [2, text], description: [3, text], name: [4, text] };
const queryParameter = struct(() => ({ ...common, type: [6, text], uniqueItems: [20, flag] }), 23);
const pathParameter = struct(() => ({ ...common, type: [5, text], uniqueItems: [19, flag] }), 22);

/** A parameter is nested in three oneofs: reference or inline, body or non-body, query or path. */
const parameter = wrapped(
  1,
  message((inner, value) => {
    const place = (value as Json)["in"];
    if (place === "body") bodyParameter(inner, 1, value);
    else wrapped(place === "query" ? 3 : 4, place === "query" ? queryParameter : pathParameter)(inner, 2, value);
  }),
);

const response = struct(() => ({ description: [1, text], schema: [2, wrapped(1, schema)] }), 5);

const operation = struct(
  () => ({
    tags: [1, repeated(text)],
    description: [3, text],
    operationId: [5, text],
    produces: [6, repeated(text)],
    consumes: [7, repeated(text)],
    parameters: [8, repeated(parameter)],
    responses: [9, wrapped(1, named(wrapped(1, response)))],
  }),
  13,
);

const pathItem = struct(
  () => ({
    get: [2, operation],
    put: [3, operation],
    post: [4, operation],
    delete: [5, operation],
    patch: [8, operation],
    parameters: [9, repeated(parameter)],
  }),
  10,
);

const documentFields: Message = {
  swagger: [1, text],
  info: [2, struct(() => ({ title: [1, text], version: [2, text] }), 7)],
  paths: [8, wrapped(2, named(pathItem))],
  definitions: [9, wrapped(1, named(schema))],
};

/** Encodes a document of version 2. */
export function encodeOpenApiV2(document: Json): Uint8Array {
  const writer = new ProtobufWriter();
  for (const [name, [number, field]] of Object.entries(documentFields)) field(writer, number, document[name]);
  return writer.finish();
}

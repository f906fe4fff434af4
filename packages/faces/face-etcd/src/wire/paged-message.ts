/** Encodes a reply that has {@link Pages} at any depth, one page at a time. */
import protobuf from "protobufjs";
import { Pages } from "../core/pages.ts";
import { errors } from "../core/status.ts";
import { jsonName, toJson } from "./json.ts";
import type { MessageType } from "./schema.ts";

type Message = Readonly<Record<string, unknown>>;

/** A message as protobuf. */
interface Measured {
  readonly length: number;
  readonly pieces: readonly (Uint8Array | (() => AsyncIterable<Uint8Array>))[];
}

const lengthDelimited = 2;

function isPaged({ resolvedType }: protobuf.Field, value: unknown): boolean {
  if (!value || !(resolvedType instanceof protobuf.Type)) return false;
  if (Array.isArray(value)) return resolvedType.name !== "KeyValue" && value.some((one) => hasPages(resolvedType, one));
  return value instanceof Pages || hasPages(resolvedType, value as Message);
}

export function hasPages(type: MessageType, message: Message): boolean {
  return type.fieldsArray.some((field) => isPaged(field, message[field.name]));
}

/** The fields that lead to pages, and the message without them. */
function split(type: MessageType, message: Message): { paged: readonly protobuf.Field[]; plain: Message } {
  const paged = type.fieldsArray.filter((field) => isPaged(field, message[field.name]));
  return { paged, plain: { ...message, ...Object.fromEntries(paged.map(({ name }) => [name, undefined])) } };
}

/** A message begins with its length, so its pages are read twice. Protobuf takes fields in any order, and appends repeated ones. */
export async function measureProtobuf(type: MessageType, message: Message, isWanted: () => boolean): Promise<Measured> {
  const { paged, plain } = split(type, message);
  const start = type.encode(plain).finish();
  const pieces: Measured["pieces"][number][] = [start];
  let { length } = start;
  for (const { id, name, resolvedType } of paged) {
    const value = message[name];
    if (value instanceof Pages) {
      for await (const page of value.read()) {
        if (!isWanted()) throw errors.canceled;
        length += type.encode({ [name]: page }).len;
      }
      pieces.push(async function* () {
        for await (const page of value.read()) yield type.encode({ [name]: page }).finish();
      });
      continue;
    }
    for (const item of [value].flat()) {
      const inner = await measureProtobuf(resolvedType as MessageType, item as Message, isWanted);
      const tag = id * 8 + lengthDelimited;
      const head = protobuf.Writer.create().uint32(tag).uint32(inner.length).finish();
      pieces.push(head, ...inner.pieces);
      length += head.length + inner.length;
    }
  }
  return { length, pieces };
}

export async function* jsonPieces(type: MessageType, message: Message): AsyncGenerator<string> {
  const { paged, plain } = split(type, message);
  const start = JSON.stringify(toJson(type, plain)).slice(0, -1);
  yield start;
  let isEmpty = start === "{";
  for (const field of paged) {
    const inner = field.resolvedType as MessageType;
    const value = message[field.name];
    // The name goes out with the first item, because an empty list is left out.
    let before = `${isEmpty ? "" : ","}"${jsonName(field)}":${field.repeated ? "[" : ""}`;
    if (value instanceof Pages) {
      for await (const page of (value as Pages<object>).read()) {
        if (page.length === 0) continue;
        yield before + JSON.stringify(page.map((item) => toJson(inner, item))).slice(1, -1);
        before = ",";
      }
    } else {
      for (const item of [value].flat()) {
        yield before;
        yield* jsonPieces(inner, item as Message);
        before = ",";
      }
    }
    if (before !== ",") continue;
    isEmpty = false;
    if (field.repeated) yield "]";
  }
  yield "}";
}

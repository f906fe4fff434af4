/*
 * Parses a small JSON document into a tape, as simdjson does: a flat list of nodes that point into the text. The tape can be written as canonical CBOR
 * without creating an object or a string for any value.
 *
 * A node is four words: its CBOR major type, its CBOR argument, the offset of its text or the node of its first child, and the node of its next
 * sibling. Node 0 means "none". The children of a map are its keys in canonical order, and each value is the node after its key.
 */
import { encodeCbor } from "@revoada/fabric/internal";
import { copyBytes, decodeUtf8 } from "@revoada/utils";
import { maxDepth, PlainFault } from "./plain.ts";

/** Longest input. */
export const maxTapeBytes = 32_768;
/** Keys are sorted by insertion, which is quadratic. */
const maxFields = 64;

const argumentAt = 1;
const contentAt = 2;
const nextAt = 3;
const nodeWords = 4;

/** `encoded` is a number that is already CBOR. The others are CBOR's major types. */
const major = { unsigned: 0, text: 3, array: 4, map: 5, encoded: 6, simple: 7 } as const;
const simple = { false: 20, true: 21, null: 22 } as const;

const quote = 0x22;
const backslash = 0x5c;
const comma = 0x2c;
const colon = 0x3a;
const zero = 0x30;
const openArray = 0x5b;
const closeArray = 0x5d;
const openMap = 0x7b;
const closeMap = 0x7d;

/** The input is followed by zeros, which end every scan. */
const paddingBytes = 8;
const outputAt = maxTapeBytes + paddingBytes;
/** The input, then the output. CBOR takes at most 9 bytes for the 4 of `1.5,`. */
const bytes = new Uint8Array(outputAt + 3 * maxTapeBytes);
const view = new DataView(bytes.buffer);
/** Each node but the innermost open ones has at least two bytes of input. */
const tape = new Int32Array(nodeWords * (maxTapeBytes / 2 + maxDepth + 2));
const numbers: Uint8Array[] = [];
const numberPattern = /^-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?$/;
const decoder = new TextDecoder("utf-8", { fatal: true });
const encoder = new TextEncoder();

let offset = 0;
let lastNode = 0;

/**
 * Parses one JSON value in UTF-8 and returns its node, which is valid until the next call. Throws {@link PlainFault}, without a useful message, for
 * invalid input and for some that is valid: byte-order marks, numbers beyond 2^53 and maps of more than 64 fields.
 */
export function parseTape(input: Uint8Array): number {
  if (input.length > maxTapeBytes) fail();
  bytes.set(input);
  view.setFloat64(input.length, 0);
  offset = 0;
  lastNode = 0;
  if (numbers.length > 0) numbers.length = 0;
  const root = parseValue(0);
  skipSpace();
  return offset === input.length ? root : fail();
}

function fail(): never {
  throw new PlainFault("the tape cannot hold this text");
}

function addNode(type: number, argument: number, content: number): number {
  const node = (lastNode += nodeWords);
  tape[node] = type;
  tape[node + argumentAt] = argument;
  tape[node + contentAt] = content;
  tape[node + nextAt] = 0;
  return node;
}

/** Returns the next byte that is not white space, without consuming it. */
function skipSpace(): number {
  let byte = bytes[offset] as number;
  while (byte === 0x20 || byte === 0x0a || byte === 0x0d || byte === 0x09) byte = bytes[++offset] as number;
  return byte;
}

function takes(byte: number): boolean {
  if (skipSpace() !== byte) return false;
  offset++;
  return true;
}

function parseValue(depth: number): number {
  const first = skipSpace();
  if (first === quote) return parseText();
  if (first !== openMap && first !== openArray) return parseScalar();
  if (depth >= maxDepth) fail();
  offset++;
  return first === openMap ? parseMap(depth + 1) : parseArray(depth + 1);
}

function parseArray(depth: number): number {
  const array = addNode(major.array, 0, 0);
  if (takes(closeArray)) return array;
  let link = array + contentAt;
  let count = 0;
  do {
    const item = parseValue(depth);
    tape[link] = item;
    link = item + nextAt;
    count++;
  } while (takes(comma));
  tape[array + argumentAt] = count;
  return takes(closeArray) ? array : fail();
}

function parseMap(depth: number): number {
  const map = addNode(major.map, 0, 0);
  if (takes(closeMap)) return map;
  let count = 0;
  do {
    if (skipSpace() !== quote || ++count > maxFields) fail();
    const key = parseText();
    let link = map + contentAt;
    while (tape[link] !== 0 && isBefore(tape[link] as number, key)) link = (tape[link] as number) + nextAt;
    tape[key + nextAt] = tape[link] as number;
    tape[link] = key;
    if (!takes(colon)) fail();
    parseValue(depth);
  } while (takes(comma));
  tape[map + argumentAt] = count;
  return takes(closeMap) ? map : fail();
}

/** Canonical order: shorter keys first, then bytewise. Fails for a duplicate. */
function isBefore(key: number, other: number): boolean {
  const length = tape[key + argumentAt] as number;
  const start = tape[key + contentAt] as number;
  const otherStart = tape[other + contentAt] as number;
  let order = length - (tape[other + argumentAt] as number);
  for (let index = 0; order === 0 && index < length; index++)
    order = (bytes[start + index] as number) - (bytes[otherStart + index] as number);
  return order === 0 ? fail() : order < 0;
}

function parseText(): number {
  const start = offset + 1;
  // Finds the first quote, backslash, control character or non-ASCII byte, four bytes at a time.
  let end = start;
  let found = 0;
  for (; found === 0; end += 4) {
    const word = view.getInt32(end, true);
    const matches = ((word ^ 0x2222_2222) - 0x0101_0101) | ((word ^ 0x5c5c_5c5c) - 0x0101_0101);
    found = (matches | (word - 0x2020_2020) | word) & 0x8080_8080;
  }
  end -= 1 + (Math.clz32(found & -found) >> 3);
  if (bytes[end] !== quote) return parseEscapedText(start, end);
  offset = end + 1;
  return addNode(major.text, end - start, start);
}

/** Replaces the text with its unescaped bytes, which are never longer. */
function parseEscapedText(start: number, from: number): number {
  let end = from;
  for (; bytes[end] !== quote; end++) {
    if (bytes[end] === backslash) end++;
    if (bytes[end] === 0) fail();
  }
  offset = end + 1;
  let text: string;
  try {
    text = JSON.parse(decoder.decode(bytes.subarray(start - 1, offset))) as string;
  } catch {
    fail();
  }
  if (!text.isWellFormed()) fail();
  const { written } = encoder.encodeInto(text, bytes.subarray(start, end));
  return addNode(major.text, written, start);
}

/** Parses a literal or a number. */
function parseScalar(): number {
  const start = offset;
  let integer = 0;
  for (
    let digit = (bytes[offset] as number) - zero;
    digit >= 0 && digit <= 9;
    digit = (bytes[++offset] as number) - zero
  )
    integer = (integer * 10 + digit) | 0;
  const digits = offset - start;
  while (!endsScalar(bytes[offset] as number)) offset++;
  const length = offset - start;
  const isSmallInteger = digits === length && (digits === 1 || (digits > 1 && digits <= 9 && bytes[start] !== zero));
  if (isSmallInteger) return addNode(major.unsigned, integer, 0);
  if (hasText(start, length, "true")) return addNode(major.simple, simple.true, 0);
  if (hasText(start, length, "false")) return addNode(major.simple, simple.false, 0);
  if (hasText(start, length, "null")) return addNode(major.simple, simple.null, 0);
  const text = decodeUtf8(bytes, start, offset);
  const value = Number(text);
  if (!numberPattern.test(text) || Math.abs(value) > Number.MAX_SAFE_INTEGER) fail();
  return addNode(major.encoded, 0, numbers.push(encodeCbor(value + 0)) - 1);
}

function endsScalar(byte: number): boolean {
  return byte <= 0x20 || byte === comma || byte === closeMap || byte === closeArray;
}

function hasText(start: number, length: number, ascii: string): boolean {
  if (length !== ascii.length) return false;
  for (let index = 0; index < length; index++) if (bytes[start + index] !== ascii.charCodeAt(index)) return false;
  return true;
}

/** The value of a field with an ASCII name, or 0 if there is none. Throws {@link PlainFault} if the node is not a map. */
export function fieldOf(map: number, name: string): number {
  if (tape[map] !== major.map) fail();
  for (let key = tape[map + contentAt] as number; key !== 0; key = tape[key + nextAt] as number)
    if (hasText(tape[key + contentAt] as number, tape[key + argumentAt] as number, name)) return key + nodeWords;
  return 0;
}

/** The text of a field, or undefined if there is none. Throws {@link PlainFault} for any other value. */
export function textOf(map: number, name: string): string | undefined {
  const node = fieldOf(map, name);
  if (node === 0) return undefined;
  const start = tape[node + contentAt] as number;
  return tape[node] === major.text ? decodeUtf8(bytes, start, start + (tape[node + argumentAt] as number)) : fail();
}

/** True for node 0, and for a map whose values are all text. */
export function hasOnlyTexts(map: number): boolean {
  for (let key = tape[map + contentAt] as number; tape[map] === major.map; key = tape[key + nextAt] as number) {
    if (key === 0) return true;
    if (tape[key + nodeWords] !== major.text) return false;
  }
  return map === 0;
}

/** Returns `prefix`, followed by the bytes that `encodeCbor` gives for the value of a node. */
export function encodeTape(node: number, prefix: Uint8Array): Uint8Array {
  for (let index = 0; index < prefix.length; index++) bytes[outputAt + index] = prefix[index] as number;
  return copyBytes(bytes, outputAt, writeNode(node, outputAt + prefix.length));
}

/** Returns the offset after the node. */
function writeNode(node: number, start: number): number {
  const type = tape[node] as number;
  const argument = tape[node + argumentAt] as number;
  const content = tape[node + contentAt] as number;
  if (type === major.encoded) {
    const number = numbers[content] as Uint8Array;
    bytes.set(number, start);
    return start + number.length;
  }
  let at = writeHead(type, argument, start);
  if (type === major.text) {
    // A call costs more than a short loop. The bytes that this copies too many are overwritten or ignored.
    if (argument > 64) bytes.copyWithin(at, content, content + argument);
    else
      for (let done = 0; done < argument; done += 4)
        view.setInt32(at + done, view.getInt32(content + done, true), true);
    return at + argument;
  }
  for (let child = content; child !== 0; child = tape[child + nextAt] as number) {
    at = writeNode(child, at);
    if (type === major.map) at = writeNode(child + nodeWords, at);
  }
  return at;
}

function writeHead(type: number, argument: number, at: number): number {
  const width = argument < 24 ? 0 : argument <= 0xff ? 1 : argument <= 0xffff ? 2 : 4;
  bytes[at] = (type << 5) | (width === 0 ? argument : 24 + (width >> 1));
  if (width > 0) view.setInt32(at + 1, argument << (32 - 8 * width));
  return at + 1 + width;
}

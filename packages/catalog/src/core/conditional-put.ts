/*
 * Nearly every write of a face is one transaction: put a key if its revision is unchanged. This codec handles that shape without building the nested
 * lists of the general one. The bytes are the same: the CBOR of [1, 1, [[key, 1, 0, modRevision]], [[0, key, value]], []].
 */
import { allocateBytes, type CatalogTransaction, viewBytes } from "@revoada/fabric";
import { equalBytes } from "./bytes.ts";
import { catalogLimits, keyFault } from "./limits.ts";

/** A valid transaction that puts `value`, without a lease, if the key is at `modRevision`. */
export interface ConditionalPut {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly modRevision: number;
}

const beforeCompare = [0x85, 0x01, 0x01, 0x81, 0x84];
const beforeRevision = [0x01, 0x00];
const beforePut = [0x81, 0x83, 0x00];
const afterPut = [0x80];
const fixedBytes = beforeCompare.length + beforeRevision.length + beforePut.length + afterPut.length;
const unsignedType = 0x00;
const bytesType = 0x40;

function validPut(key: Uint8Array, value: Uint8Array, modRevision: number): ConditionalPut | undefined {
  const isValid = keyFault(key) === undefined && value.length <= catalogLimits.valueBytes;
  return isValid && modRevision >>> 0 === modRevision ? { key, value, modRevision } : undefined;
}

/** Returns undefined for any other transaction, and for revisions of more than 32 bits. */
export function conditionalPutOf(transaction: CatalogTransaction): ConditionalPut | undefined {
  const { compare, then, else: otherwise, fence } = transaction;
  if (compare.length !== 1 || then.length !== 1 || otherwise.length > 0 || fence !== undefined) return undefined;
  const condition = compare[0];
  const put = then[0];
  if (condition?.target !== "modRevision" || condition.is !== "=") return undefined;
  if (put?.type !== "put" || put.lease !== undefined) return undefined;
  const { key, value } = put;
  if (!(key instanceof Uint8Array && value instanceof Uint8Array)) return undefined;
  return condition.key === key || equalBytes(condition.key, key) ? validPut(key, value, condition.value) : undefined;
}

/** The size of a CBOR head in its shortest form. */
function headBytes(argument: number): number {
  return argument < 24 ? 1 : argument <= 0xff ? 2 : argument <= 0xffff ? 3 : 5;
}

/** Writes constant bytes and a CBOR head, and returns where they end. */
function writeHead(
  bytes: Uint8Array,
  start: number,
  before: readonly number[],
  type: number,
  argument: number,
): number {
  let at = start;
  for (let index = 0; index < before.length; index++) bytes[at++] = before[index] as number;
  const width = headBytes(argument) - 1;
  bytes[at++] = type | (width === 0 ? argument : 24 + (width >> 1));
  for (let shift = 8 * (width - 1); shift >= 0; shift -= 8) bytes[at++] = argument >>> shift;
  return at;
}

function writeBytes(bytes: Uint8Array, start: number, before: readonly number[], content: Uint8Array): number {
  const at = writeHead(bytes, start, before, bytesType, content.length);
  bytes.set(content, at);
  return at + content.length;
}

export function encodeConditionalPut({ key, value, modRevision }: ConditionalPut): Uint8Array {
  const heads = 2 * headBytes(key.length) + headBytes(modRevision) + headBytes(value.length);
  const bytes = allocateBytes(fixedBytes + heads + 2 * key.length + value.length);
  let at = writeBytes(bytes, 0, beforeCompare, key);
  at = writeHead(bytes, at, beforeRevision, unsignedType, modRevision);
  at = writeBytes(bytes, at, beforePut, key);
  bytes[writeBytes(bytes, at, [], value)] = afterPut[0] as number;
  return bytes;
}

/** Reads what {@link writeHead} wrote and returns the argument, or -1 for other bytes. */
function readHead(bytes: Uint8Array, start: number, before: readonly number[], type: number): number {
  let at = start;
  if (at + before.length >= bytes.length) return -1;
  for (let index = 0; index < before.length; index++) if (bytes[at++] !== before[index]) return -1;
  const additional = (bytes[at++] as number) ^ type;
  if (additional < 24) return additional;
  const width = 1 << (additional - 24);
  if (additional > 26 || at + width > bytes.length) return -1;
  let argument = 0;
  for (const end = at + width; at < end; at++) argument = argument * 256 + (bytes[at] as number);
  return headBytes(argument) === 1 + width ? argument : -1;
}

/** Returns undefined for any other command. Key and value are views into `bytes`. */
export function decodeConditionalPut(bytes: Uint8Array): ConditionalPut | undefined {
  const keyLength = readHead(bytes, 0, beforeCompare, bytesType);
  if (keyLength < 0) return undefined;
  const keyAt = beforeCompare.length + headBytes(keyLength);
  const modRevision = readHead(bytes, keyAt + keyLength, beforeRevision, unsignedType);
  const putAt = keyAt + keyLength + beforeRevision.length + headBytes(modRevision);
  if (modRevision < 0 || readHead(bytes, putAt, beforePut, bytesType) !== keyLength) return undefined;
  const putKeyAt = putAt + beforePut.length + headBytes(keyLength);
  const valueLength = readHead(bytes, putKeyAt + keyLength, [], bytesType);
  const valueAt = putKeyAt + keyLength + headBytes(valueLength);
  const end = valueAt + valueLength;
  if (valueLength < 0 || end + afterPut.length !== bytes.length || bytes[end] !== afterPut[0]) return undefined;
  for (let index = 0; index < keyLength; index++)
    if (bytes[keyAt + index] !== bytes[putKeyAt + index]) return undefined;
  return validPut(viewBytes(bytes, keyAt, keyAt + keyLength), viewBytes(bytes, valueAt, end), modRevision);
}

/*
 * In the first format, a key space is stored as ordinary keys of the catalog:
 *
 *   mark owner 0 "k" key        createRevision, modRevision, version, lease (8 bytes each), value
 *   mark owner 0 "l" id         ttlMs, number and size of its keys (8 bytes each)
 *   mark owner 0 "a" id key     nothing: the key is attached to the lease
 *
 * A space with trees of its own keeps only its leases here, without the counts, and adds:
 *
 *   mark owner 0 "m"            its revision
 *   mark owner 0 "n" serial     only in snapshots: an entry with its key
 *
 * Ids are 16 hex digits. A plain transaction or a snapshot can put anything under these keys, so no reader here throws.
 */
import { keySpaceLimits, type SpaceEntry, type SpaceRange } from "@revoada/fabric";
import { firstSpaceRules } from "@revoada/fabric/internal";
import {
  allocateBytes,
  decodeUtf8,
  encodeUtf8,
  readCounter,
  readUint32,
  viewBytes,
  writeCounter,
  writeUint32,
} from "@revoada/utils";
import { commonLength, type KeyRange } from "../bytes.ts";
import { catalogLimits } from "../limits.ts";

/** Above resources and private keys. */
const mark = Uint8Array.of(255, 255, ...encodeUtf8("ks/"));
const headBytes = 32;
const idDigits = 16;

const maxEntryBytes = headBytes + keySpaceLimits.valueBytes;
export const maxStoredValueBytes: number = 4 + keySpaceLimits.keyBytes + maxEntryBytes;

export function join(first: Uint8Array, second: Uint8Array): Uint8Array {
  const bytes = allocateBytes(first.length + second.length);
  bytes.set(first);
  bytes.set(second, first.length);
  return bytes;
}

/** The keys that begin with one prefix, whose last byte is below 255. */
export class Section {
  readonly start: Uint8Array;
  readonly end: Uint8Array;

  constructor(prefix: Uint8Array) {
    this.start = prefix;
    this.end = prefix.with(prefix.length - 1, (prefix.at(-1) as number) + 1);
  }

  has(stored: Uint8Array): boolean {
    return commonLength(stored, this.start) === this.start.length;
  }

  /** Beyond the longest key, the bytes of a bound make no difference. */
  outer(key: Uint8Array): Uint8Array {
    return join(
      this.start,
      key.length > firstSpaceRules.keyBytes ? key.subarray(0, firstSpaceRules.keyBytes + 1) : key,
    );
  }

  inner(stored: Uint8Array): Uint8Array {
    return viewBytes(stored, this.start.length);
  }

  range({ key, end }: SpaceRange): KeyRange {
    return { start: this.outer(key), end: end && (end.length === 0 ? this.end : this.outer(end)) };
  }
}

export const allSpaces: Section = new Section(mark);

/** The longest value that a snapshot may have under a key. */
export function valueLimitOf(key: Uint8Array, hasTrees = true): number {
  if (!allSpaces.has(key)) return catalogLimits.valueBytes;
  return hasTrees && isExported(key) ? maxStoredValueBytes : maxEntryBytes;
}

function sectionOf(stored: Uint8Array): string | undefined {
  return ownerOf(stored) === undefined ? undefined : String.fromCharCode(stored[stored.indexOf(0) + 1] ?? 0);
}

/** True for the key of a snapshot that holds an entry of a space with trees. */
export function isExported(stored: Uint8Array): boolean {
  return sectionOf(stored) === "n";
}

/** True for the keys of a snapshot that only a space with trees has. */
export function needsTrees(stored: Uint8Array): boolean {
  return isExported(stored) || sectionOf(stored) === "m";
}

/** The owner of a stored key, if it belongs to a space. */
export function ownerOf(stored: Uint8Array): string | undefined {
  const owner = allSpaces.has(stored) ? decodeUtf8(stored, mark.length, Math.max(mark.length, stored.indexOf(0))) : "";
  return isOwner(owner) ? owner : undefined;
}

export function isOwner(value: unknown): value is string {
  return typeof value === "string" && /^[a-z0-9.-]{1,63}$/.test(value);
}

export function hexOf(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16).padStart(idDigits, "0");
}

/** Where the parts of one space are stored. */
export class SpaceLayout {
  readonly owner: string;
  readonly keys: Section;
  readonly leases: Section;

  constructor(owner: string) {
    this.owner = owner;
    this.keys = this.#section("k");
    this.leases = this.#section("l");
  }

  get marker(): Uint8Array {
    return this.#section("m").start;
  }

  get exported(): Section {
    return this.#section("n");
  }

  /** What a space leaves behind when it moves into trees. */
  get movedKeys(): { readonly start: Uint8Array; readonly end: Uint8Array } {
    return { start: this.#section("a").start, end: this.keys.end };
  }

  leaseKey(id: bigint): Uint8Array {
    return this.leases.outer(encodeUtf8(hexOf(id)));
  }

  leaseIdOf(stored: Uint8Array): bigint | undefined {
    const hex = decodeUtf8(stored, this.leases.start.length, stored.length);
    return /^[0-9a-f]{16}$/.test(hex) ? BigInt.asIntN(64, BigInt(`0x${hex}`)) : undefined;
  }

  attachedTo(id: bigint): Section {
    return this.#section(`a${hexOf(id)}`);
  }

  #section(name: string): Section {
    return new Section(join(mark, encodeUtf8(`${this.owner}\0${name}`)));
  }
}

/** Leaves `at` bytes free before it. */
export function encodeEntry({ value, createRevision, modRevision, version, lease }: SpaceEntry, at = 0): Uint8Array {
  const bytes = allocateBytes(at + headBytes + value.length);
  writeCounter(bytes, at, createRevision);
  writeCounter(bytes, at + 8, modRevision);
  writeCounter(bytes, at + 16, version);
  if (lease !== undefined) {
    writeUint32(bytes, at + 24, Number(lease >> 32n));
    writeUint32(bytes, at + 28, Number(BigInt.asUintN(32, lease)));
  }
  bytes.set(value, at + headBytes);
  return bytes;
}

export function decodeEntry(key: Uint8Array, stored: Uint8Array): SpaceEntry {
  const high = readUint32(stored, 24);
  const low = readUint32(stored, 28);
  return {
    key,
    value: viewBytes(stored, Math.min(headBytes, stored.length)),
    createRevision: readCounter(stored, 0) ?? 0,
    modRevision: readCounter(stored, 8) ?? 0,
    version: readCounter(stored, 16) ?? 0,
    lease: high === 0 && low === 0 ? undefined : (BigInt(high | 0) << 32n) | BigInt(low),
  };
}

export interface LeaseRecord {
  readonly ttlMs: number;
  readonly keys: number;
  readonly bytes: number;
}

export function encodeLease({ ttlMs, keys, bytes: size }: LeaseRecord): Uint8Array {
  const bytes = new Uint8Array(24);
  writeCounter(bytes, 0, ttlMs);
  writeCounter(bytes, 8, keys);
  writeCounter(bytes, 16, size);
  return bytes;
}

export function decodeLease(stored: Uint8Array): LeaseRecord {
  return { ttlMs: readCounter(stored, 0) ?? 0, keys: readCounter(stored, 8) ?? 0, bytes: readCounter(stored, 16) ?? 0 };
}

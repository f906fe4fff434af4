import { InvariantError } from "@revoada/fabric";
import { allocateBytes, readCounter, readUint32, writeCounter, writeUint32 } from "@revoada/utils";
import { decodeCanonical, encodeCanonical, isBytes, isCounter } from "./cbor.ts";
import type { Slot } from "./store-keys.ts";

const recordVersion = 1;
/** Record version that adds a lease id. Keys without a lease use version 1. */
const leasedVersion = 2;
const leaseBytes = 8;
/** Record version of batched puts, which have no lease. It adds a link to a history record, and marks a current record as not indexed. */
const linkedVersion = 3;
const linkBytes = 12;
/** The state's version is 1 above the format of key spaces. Older releases refuse it: they would compact and restore differently. */
const stateVersions: readonly unknown[] = [1, 2, 3];

/** The catalog's counters, stored under one key. */
export interface CatalogState {
  readonly slot: Slot;
  readonly revision: number;
  /** The compaction floor: older revisions cannot be read. */
  readonly floor: number;
  /** The revision of the last restore. Restored records are stored with revision 0, which means this one. */
  readonly base: number;
  /** Live keys. */
  readonly keys: number;
  /** The revision at which compaction continues. Equals `floor` when it is complete. */
  readonly swept: number;
}

const emptyState: CatalogState = { slot: 0, revision: 0, floor: 0, base: 0, keys: 0, swept: 0 };

function corrupt(what: string): InvariantError {
  return new InvariantError(`catalog: the stored ${what} cannot be read`);
}

export function encodeState(state: CatalogState, spaceFormat: number): Uint8Array {
  const version = recordVersion + spaceFormat;
  return encodeCanonical([version, state.slot, state.revision, state.floor, state.base, state.keys, state.swept]);
}

export function decodeState(bytes: Uint8Array | undefined): CatalogState {
  if (bytes === undefined) return emptyState;
  const fields = decodeCanonical(bytes);
  if (!Array.isArray(fields) || fields.length !== 7 || !fields.every(isCounter)) throw corrupt("state");
  if (!stateVersions.includes(fields[0])) throw corrupt("state");
  const [, slot, revision, floor, base, keys, swept] = fields as [
    number,
    number,
    number,
    number,
    number,
    number,
    number,
  ];
  if (slot > 1) throw corrupt("state");
  return { slot: slot as Slot, revision, floor, base, keys, swept };
}

/** A restore in progress. `digest` covers the chunks received so far. */
export interface StageRecord {
  readonly id: Uint8Array;
  readonly expectedDigest: Uint8Array;
  readonly expectedEntries: number;
  readonly next: number;
  readonly entries: number;
  readonly digest: Uint8Array;
  readonly lastKey: Uint8Array;
}

export function encodeStage(stage: StageRecord): Uint8Array {
  const { id, expectedDigest, expectedEntries, next, entries, digest, lastKey } = stage;
  return encodeCanonical([recordVersion, id, expectedDigest, expectedEntries, next, entries, digest, lastKey]);
}

export function decodeStage(bytes: Uint8Array): StageRecord {
  const fields = decodeCanonical(bytes);
  if (!Array.isArray(fields) || fields.length !== 8) throw corrupt("stage");
  const [version, id, expectedDigest, expectedEntries, next, entries, digest, lastKey] = fields as unknown[];
  if (version !== recordVersion || !isBytes(id) || !isBytes(expectedDigest) || !isBytes(digest) || !isBytes(lastKey)) {
    throw corrupt("stage");
  }
  if (!isCounter(expectedEntries) || !isCounter(next) || !isCounter(entries)) throw corrupt("stage");
  return { id, expectedDigest, expectedEntries, next, entries, digest, lastKey };
}

/** The key of a history record. Revision 0 means `base`. */
export interface HistoryPosition {
  readonly modRevision: number;
  readonly place: number;
}

/** Points to the newest value of a live key. */
export interface CurrentRecord extends HistoryPosition {
  readonly createRevision: number;
  readonly version: number;
  readonly lease?: number | undefined;
  /** True if this version has no entry in the versions tree. */
  readonly isUnindexed?: boolean | undefined;
  /** The value's `fingerprintOf`, if its command asked for it. Never together with a lease. */
  readonly fingerprint?: number | undefined;
}

const currentBytes = 29;

/** Overwrites all bytes that `allocate` returns. */
export function encodeCurrent(record: CurrentRecord, allocate: typeof allocateBytes = allocateBytes): Uint8Array {
  const { lease, fingerprint } = record;
  const bytes = allocate(currentBytes + (lease !== undefined ? leaseBytes : Number(fingerprint !== undefined)));
  bytes[0] = lease !== undefined ? leasedVersion : record.isUnindexed === true ? linkedVersion : recordVersion;
  if (lease !== undefined) writeCounter(bytes, currentBytes, lease);
  else if (fingerprint !== undefined) bytes[currentBytes] = fingerprint;
  writeCounter(bytes, 1, record.createRevision);
  writeCounter(bytes, 9, record.modRevision);
  writeCounter(bytes, 17, record.version);
  writeUint32(bytes, 25, record.place);
  return bytes;
}

export function decodeCurrent(bytes: Uint8Array): CurrentRecord {
  const isLeased = bytes[0] === leasedVersion;
  const fingerprint = bytes.length === currentBytes + 1 ? bytes[currentBytes] : undefined;
  const length = currentBytes + (isLeased ? leaseBytes : Number(fingerprint !== undefined));
  const isUnindexed = bytes[0] === linkedVersion || undefined;
  if (bytes.length !== length || (!isLeased && !isUnindexed && bytes[0] !== recordVersion)) throw corrupt("key record");
  const lease = isLeased ? readCounter(bytes, currentBytes) : undefined;
  const createRevision = readCounter(bytes, 1);
  const modRevision = readCounter(bytes, 9);
  const version = readCounter(bytes, 17);
  if (createRevision === undefined || modRevision === undefined || version === undefined) throw corrupt("key record");
  return { createRevision, modRevision, version, place: readUint32(bytes, 25), lease, isUnindexed, fingerprint };
}

/** One change of one key, as history keeps it. */
export type HistoryRecord =
  | {
      readonly type: "put";
      readonly key: Uint8Array;
      readonly createRevision: number;
      readonly version: number;
      readonly value: Uint8Array;
      readonly lease?: number | undefined;
      /** The version that this one replaced. Never together with a lease. */
      readonly link?: HistoryPosition | undefined;
    }
  | { readonly type: "delete"; readonly key: Uint8Array };

const putKind = 0;
const deleteKind = 1;

const historyHead = 20;

/** The size of a history record before its key, by record version. */
const historyHeads = [undefined, historyHead, historyHead + leaseBytes, historyHead + linkBytes] as const;

/** Overwrites all bytes that `allocate` returns. */
export function encodeHistory(record: HistoryRecord, allocate: typeof allocateBytes = allocateBytes): Uint8Array {
  const valueLength = record.type === "put" ? record.value.length : 0;
  const lease = record.type === "put" ? record.lease : undefined;
  const link = record.type === "put" ? record.link : undefined;
  const format = lease !== undefined ? leasedVersion : link === undefined ? recordVersion : linkedVersion;
  const head = historyHeads[format];
  const bytes = allocate(head + record.key.length + valueLength);
  bytes[0] = format;
  bytes[1] = record.type === "put" ? putKind : deleteKind;
  bytes[2] = record.key.length >>> 8;
  bytes[3] = record.key.length;
  if (record.type === "put") {
    writeCounter(bytes, 4, record.createRevision);
    writeCounter(bytes, 12, record.version);
    if (lease !== undefined) writeCounter(bytes, historyHead, lease);
    else if (link !== undefined) {
      writeCounter(bytes, historyHead, link.modRevision);
      writeUint32(bytes, historyHead + 8, link.place);
    }
    bytes.set(record.value, head + record.key.length);
  } else bytes.fill(0, 4, head);
  bytes.set(record.key, head);
  return bytes;
}

/** Key and value are parts of the bytes, not copies. */
export function decodeHistory(bytes: Uint8Array, knownKey?: Uint8Array): HistoryRecord {
  const format = bytes[0] ?? 0;
  const head = historyHeads[format];
  if (head === undefined || bytes.length < head) throw corrupt("history record");
  const keyEnd = head + (bytes[2] as number) * 256 + (bytes[3] as number);
  if (keyEnd > bytes.length) throw corrupt("history record");
  const key = knownKey ?? bytes.subarray(head, keyEnd);
  if (bytes[1] === deleteKind) return { type: "delete", key };
  const createRevision = readCounter(bytes, 4);
  const version = readCounter(bytes, 12);
  if (bytes[1] !== putKind || createRevision === undefined || version === undefined) throw corrupt("history record");
  const lease = format === leasedVersion ? readCounter(bytes, historyHead) : undefined;
  if (format === leasedVersion && lease === undefined) throw corrupt("history record");
  const link = historyLinkOf(bytes);
  return { type: "put", key, createRevision, version, value: bytes.subarray(keyEnd), lease, link };
}

/** The `key` of a history record. Cheaper than {@link decodeHistory}. */
export function historyKeyOf(bytes: Uint8Array): Uint8Array {
  const head = historyHeads[bytes[0] ?? 0];
  if (head === undefined || bytes.length < head) throw corrupt("history record");
  return bytes.subarray(head, head + (bytes[2] as number) * 256 + (bytes[3] as number));
}

/** The `link` of a history record. Cheaper than {@link decodeHistory}. */
export function historyLinkOf(bytes: Uint8Array): HistoryPosition | undefined {
  if (bytes[0] !== linkedVersion) return undefined;
  const modRevision = readCounter(bytes, historyHead);
  if (modRevision === undefined || bytes.length < historyHead + linkBytes) throw corrupt("history record");
  return { modRevision, place: readUint32(bytes, historyHead + 8) };
}

/** The `version` of a history record, or 0 for a deletion. Cheaper than {@link decodeHistory}. */
export function historyVersionOf(bytes: Uint8Array): number {
  const version = readCounter(bytes, 12);
  if (version === undefined || bytes.length < historyHead) throw corrupt("history record");
  return bytes[1] === deleteKind ? 0 : version;
}

/** The value of the versions tree. */
export interface VersionRecord {
  readonly place: number;
  readonly deleted: boolean;
}

export function encodeVersion(record: VersionRecord): Uint8Array {
  const bytes = new Uint8Array(6);
  bytes[0] = recordVersion;
  bytes[1] = record.deleted ? deleteKind : putKind;
  writeUint32(bytes, 2, record.place);
  return bytes;
}

export function decodeVersion(bytes: Uint8Array): VersionRecord {
  if (bytes.length !== 6 || bytes[0] !== recordVersion) throw corrupt("version record");
  return { place: readUint32(bytes, 2), deleted: bytes[1] === deleteKind };
}

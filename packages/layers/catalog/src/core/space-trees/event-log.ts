import { InvariantError, type SpaceEntry, type StoreReader, type StoreTransaction } from "@revoada/fabric";
import {
  allocateBytes,
  compareBytes,
  copyBytes,
  readCounter,
  readUint32,
  viewBytes,
  writeCounter,
  writeUint32,
} from "@revoada/utils";
import { peek } from "../read.ts";
import { decodeEntry, encodeEntry } from "../spaces/layout.ts";
import type { Head } from "./head.ts";
import { erase, scan } from "../tree-access.ts";

export interface Position {
  readonly revision: number;
  readonly place: number;
}

/** Without `entry`, the key was deleted. */
export interface LoggedEvent extends Position {
  readonly key: Uint8Array;
  readonly entry: SpaceEntry | undefined;
}

/** From here on, places belong to entries that were restored or moved. They are no events, and are stored at revision 0. */
export const firstAdoptedPlace: number = 2 ** 52;

/** The places of a revision form blocks. Each odd one belongs to a large deletion, and is filled in key order without gaps. */
const blockPlaces = 2 ** 32;

export function nextBlock(place: number): number {
  return place - (place % blockPlaces) + blockPlaces;
}

export function isInKeyOrder(place: number): boolean {
  return Math.floor(place / blockPlaces) % 2 === 1;
}

export function isBefore(one: Position, other: Position): boolean {
  return (one.revision - other.revision || one.place - other.place) < 0;
}

export function positionOf({ modRevision, place }: Head): Position {
  return { revision: place < firstAdoptedPlace ? modRevision : 0, place };
}

export function positionKey(prefix: Uint8Array, { revision, place }: Position): Uint8Array {
  const key = allocateBytes(prefix.length + 16);
  key.set(prefix);
  writeCounter(key, prefix.length, revision);
  writeCounter(key, prefix.length + 8, place);
  return key;
}

/** The length of the key (4 bytes), the key, and the entry unless it is a deletion. */
export function encodeEvent(key: Uint8Array, entry: SpaceEntry | undefined): Uint8Array {
  const bytes = entry === undefined ? allocateBytes(4 + key.length) : encodeEntry(entry, 4 + key.length);
  writeUint32(bytes, 0, key.length);
  bytes.set(key, 4);
  return bytes;
}

/** Never throws, because the bytes may come from a snapshot. The value is a view into them. */
export function decodeEvent(bytes: Uint8Array): Pick<LoggedEvent, "key" | "entry"> {
  const end = Math.min(4 + readUint32(bytes, 0), bytes.length);
  const key = copyBytes(bytes, Math.min(4, end), end);
  return { key, entry: end < bytes.length ? decodeEntry(key, viewBytes(bytes, end)) : undefined };
}

/** The changes of one space in the order of their revisions. A put stays for as long as its value is needed. */
export class EventLog {
  readonly #tree: string;
  readonly #prefix: Uint8Array;

  constructor(tree: string, prefix: Uint8Array) {
    this.#tree = tree;
    this.#prefix = prefix;
  }

  add(transaction: StoreTransaction, at: Position, key: Uint8Array, entry: SpaceEntry | undefined): void {
    transaction.put(this.#tree, positionKey(this.#prefix, at), encodeEvent(key, entry));
  }

  delete(transaction: StoreTransaction, at: Position): void {
    erase(transaction, this.#tree, positionKey(this.#prefix, at));
  }

  loadValue(reader: StoreReader, head: Head): Uint8Array {
    const stored = peek(reader, this.#tree, positionKey(this.#prefix, positionOf(head)));
    if (stored !== undefined) return copyBytes(stored, stored.length - head.valueBytes);
    throw new InvariantError(
      `catalog: revision ${head.modRevision} of a key space lacks the value of place ${head.place}`,
    );
  }

  /** In the block of a large deletion, the first place from `place` on that has no event below `key`. */
  seek(reader: StoreReader, { revision, place }: Position, key: Uint8Array): number {
    let low = place;
    let high = nextBlock(place);
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      const stored = peek(reader, this.#tree, positionKey(this.#prefix, { revision, place: middle }));
      if (stored !== undefined && compareBytes(decodeEvent(stored).key, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The value of an event is valid only until the next one is read. */
  *between(reader: StoreReader, from: Position, to: Position): Generator<LoggedEvent, void, undefined> {
    const { length } = this.#prefix;
    const range = { start: positionKey(this.#prefix, from), end: positionKey(this.#prefix, to) };
    for (const record of scan(reader, this.#tree, range)) {
      const { key, entry } = decodeEvent(record.value);
      yield {
        revision: readCounter(record.key, length) ?? 0,
        place: readCounter(record.key, length + 8) ?? 0,
        key,
        entry,
      };
    }
  }
}

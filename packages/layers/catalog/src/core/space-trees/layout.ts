/*
 * Where a space with trees of its own is stored. In the tree `spaceIndex`:
 *
 *   owner 0 "c" …              key → its newest version
 *   owner 0 "p" …              (key, revision) → the version that this revision replaced or deleted
 *   owner 0 "a" lease …        like "c", for the keys of a lease
 *   owner 0 "d" position       a deletion that is not yet written out
 *   owner 0 "o" position …     the versions that it has deleted, and whose keys were put again before it got there
 *   owner 0 "s"                the status record
 *
 * The tree `spaceEvents` has the events, under owner 0 position. Counters and leases are stored as in the first format.
 */
import { InvariantError, type StoreReader, type StoreTransaction } from "@revoada/fabric";
import { encodeUtf8 } from "@revoada/utils";
import { decodeCanonical, encodeCanonical, isBytes, isCounter } from "../cbor.ts";
import { hexOf, join } from "../spaces/layout.ts";
import { type Slot, spaceTrees } from "../store-keys.ts";
import { EventLog, type Position, positionKey } from "./event-log.ts";
import { HeadIndex } from "./head-index.ts";
import { noBytes, type Span } from "./span.ts";
import { prefixEnd } from "../tree-access.ts";

/** See `move.ts`. From `clearing` on, the trees are in use. */
const phases = ["discarding", "copying", "clearing", "moved"] as const;

const counts = [
  "historyBytes",
  "deletions",
  "adopted",
  "sweptRevision",
  "sweptPlace",
  "eventsKeptAt",
  "heldFrom",
  "heldTo",
  "replayedRevision",
  "replayedPlace",
] as const;

export interface TreeStatus {
  phase: (typeof phases)[number];
  /** The first key that the phase has not handled. */
  nextKey: Uint8Array;
  /** Of the last change that had one. */
  quotaBytes: number | undefined;
  historyBytes: number;
  /** The number of pending deletions. */
  deletions: number;
  /** The number of entries that came from a restore or the first format. */
  adopted: number;
  /** The first event that was not swept. */
  sweptRevision: number;
  sweptPlace: number;
  /** The revision that a client compacted to, whose deletions are not swept. Otherwise 0. */
  eventsKeptAt: number;
  /** The revisions at which clients may still read the results of transactions. Both are 0 if there are none. */
  heldFrom: number;
  heldTo: number;
  /** The first event of the first format that was not copied. */
  replayedRevision: number;
  replayedPlace: number;
}

/**
 * A large deletion. It hides the older versions in its span, or those of them that have its lease. While it is written out, `key` and `place`
 * advance.
 */
export interface PendingDeletion extends Span, Position {
  readonly firstPlace: number;
  readonly lease: bigint | undefined;
  /** True if it has no lease, and nothing was put in its span since. */
  readonly hidesAll: boolean;
}

/** Of a space whose history begins after `revision`. */
export function newStatus(phase: TreeStatus["phase"], revision: number): TreeStatus {
  return {
    phase,
    nextKey: noBytes,
    quotaBytes: undefined,
    historyBytes: 0,
    deletions: 0,
    adopted: 0,
    sweptRevision: revision + 1,
    sweptPlace: 0,
    eventsKeptAt: 0,
    heldFrom: 0,
    heldTo: 0,
    replayedRevision: revision + 1,
    replayedPlace: 0,
  };
}

export function isInUse(status: TreeStatus | undefined): boolean {
  return status?.phase === "clearing" || status?.phase === "moved";
}

function corrupt(): InvariantError {
  return new InvariantError("catalog: a stored record of a key space cannot be read");
}

function fieldsOf(stored: Uint8Array, count: number): readonly unknown[] {
  const fields = decodeCanonical(stored);
  if (!Array.isArray(fields) || fields.length !== count) throw corrupt();
  return fields;
}

function decodeDeletion(stored: Uint8Array): PendingDeletion {
  const [revision, firstPlace, place, key, end, lease, hidesAll] = fieldsOf(stored, 7);
  if (!isCounter(revision) || !isCounter(firstPlace) || !isCounter(place) || !isBytes(key) || !isBytes(end))
    throw corrupt();
  return {
    revision,
    firstPlace,
    place,
    key,
    end,
    lease: lease === null ? undefined : BigInt(lease as bigint | number),
    hidesAll: hidesAll === true,
  };
}

export class TreeLayout {
  readonly current: HeadIndex;
  readonly past: HeadIndex;
  readonly events: EventLog;
  readonly #trees: (typeof spaceTrees)[Slot];
  readonly #prefix: Uint8Array;

  constructor(slot: Slot, owner: string) {
    this.#trees = spaceTrees[slot];
    this.#prefix = encodeUtf8(`${owner}\0`);
    this.current = new HeadIndex(this.#trees.spaceIndex, this.#section("c"));
    this.past = new HeadIndex(this.#trees.spaceIndex, this.#section("p"));
    this.events = new EventLog(this.#trees.spaceEvents, this.#prefix);
  }

  attachedTo(lease: bigint): HeadIndex {
    return new HeadIndex(this.#trees.spaceIndex, this.#section(`a${hexOf(lease)}`));
  }

  overtaken(deletion: PendingDeletion): HeadIndex {
    return new HeadIndex(this.#trees.spaceIndex, this.#keyOf("o", deletion));
  }

  readStatus(reader: StoreReader): TreeStatus | undefined {
    const stored = reader.get(this.#trees.spaceIndex, this.#section("s"));
    if (stored === undefined) return undefined;
    const [index, nextKey, quotaBytes, ...numbers] = fieldsOf(stored, 3 + counts.length);
    const phase = phases[index as number];
    if (phase === undefined || !isBytes(nextKey) || !numbers.every(isCounter)) throw corrupt();
    const status = newStatus(phase, 0);
    status.nextKey = nextKey;
    if (isCounter(quotaBytes)) status.quotaBytes = quotaBytes;
    for (const [at, name] of counts.entries()) status[name] = numbers[at] as number;
    return status;
  }

  writeStatus(transaction: StoreTransaction, status: TreeStatus): void {
    const fields = [
      phases.indexOf(status.phase),
      status.nextKey,
      status.quotaBytes ?? null,
      ...counts.map((name) => status[name]),
    ];
    transaction.put(this.#trees.spaceIndex, this.#section("s"), encodeCanonical(fields));
  }

  /** Oldest first. */
  readDeletions(reader: StoreReader): PendingDeletion[] {
    const start = this.#section("d");
    return Array.from(reader.range(this.#trees.spaceIndex, { start, end: prefixEnd(start) }), ({ value }) =>
      decodeDeletion(value),
    );
  }

  writeDeletion(transaction: StoreTransaction, deletion: PendingDeletion): void {
    const { revision, firstPlace, place, key, end, lease = null, hidesAll } = deletion;
    transaction.put(
      this.#trees.spaceIndex,
      this.#keyOf("d", deletion),
      encodeCanonical([revision, firstPlace, place, key, end, lease, hidesAll]),
    );
  }

  endDeletion(transaction: StoreTransaction, deletion: PendingDeletion): void {
    transaction.delete(this.#trees.spaceIndex, this.#keyOf("d", deletion));
  }

  /** All records of the space but its status. */
  *records(
    reader: StoreReader,
  ): Generator<{ readonly tree: string; readonly key: Uint8Array; readonly value: Uint8Array }, void, undefined> {
    for (const tree of Object.values(this.#trees))
      for (const record of reader.range(tree, { start: this.#prefix, end: this.#section("s") }))
        yield { tree, ...record };
  }

  #keyOf(section: string, { revision, firstPlace }: PendingDeletion): Uint8Array {
    return positionKey(this.#section(section), { revision, place: firstPlace });
  }

  #section(name: string): Uint8Array {
    return join(this.#prefix, encodeUtf8(name));
  }
}

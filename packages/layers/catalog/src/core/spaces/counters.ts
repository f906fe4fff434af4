/*
 * What the meta tree holds of key spaces:
 *
 *   "spaces"                      the newest format that a command for a space has had
 *   "space-first"                 the revision at which a new space begins, if that is not 1
 *   "space/" owner                its counters
 *   "space-staged/" owner         the same for the restore in progress
 *   "space-run/" owner 0 revision the catalog's revision at that revision of the space
 *
 * A space counts its own revisions. Within a run, both counts rise in step, so only its first revision is recorded.
 */
import { InvariantError, type StoreReader, type StoreTransaction } from "@revoada/fabric";
import { decodeUtf8, encodeUtf8, readCounter, writeCounter } from "@revoada/utils";
import { decodeCanonical, encodeCanonical, isCounter } from "../cbor.ts";
import { metaTree } from "../store-keys.ts";
import { Section } from "./layout.ts";

export interface SpaceCounters {
  readonly revision: number;
  /** The revision at which its history begins: 1, until a restore, a recovery or its size ends that history. */
  readonly base: number;
  /** The catalog's revision at its last change, or 0 if there was none since a restore or recovery. */
  readonly changedAt: number;
  readonly bytes: number;
  readonly leases: number;
  /** The sum of the list in `replaced-values.ts`. */
  readonly replacedBytes: number;
}

const firstRevisionKey = encodeUtf8("space-first");
const inUseKey = encodeUtf8("spaces");
const recordVersion = 1;
const treeFormat = 2;

export function usesSpaces(reader: StoreReader): boolean {
  return reader.get(metaTree, inUseKey) !== undefined;
}

/** 0 without spaces, 1 while they are stored in ordinary keys, and 2 once they may have trees of their own. */
function spaceFormat(reader: StoreReader): number {
  return reader.get(metaTree, inUseKey)?.[0] ?? 0;
}

export function usesSpaceTrees(reader: StoreReader): boolean {
  return spaceFormat(reader) === treeFormat;
}

export function allowSpaceTrees(transaction: StoreTransaction): void {
  if (!usesSpaceTrees(transaction)) transaction.put(metaTree, inUseKey, Uint8Array.of(treeFormat));
}

export function markSpacesUsed(transaction: StoreTransaction): void {
  if (!usesSpaces(transaction)) transaction.put(metaTree, inUseKey, Uint8Array.of(recordVersion));
}

function newSpace(reader: StoreReader): SpaceCounters {
  const stored = reader.get(metaTree, firstRevisionKey);
  const revision = stored === undefined ? 1 : readCounter(stored, 0);
  if (revision === undefined) throw new InvariantError("catalog: the first revision of key spaces cannot be read");
  return { revision, base: revision, changedAt: 0, bytes: 0, leases: 0, replacedBytes: 0 };
}

/** True once revisions were skipped by the clock. */
export function hasSkipped(reader: StoreReader): boolean {
  return reader.get(metaTree, firstRevisionKey) !== undefined;
}

/** The format that a release must know to read this state. Earlier ones would begin a new space at revision 1 after a skip, and so diverge. */
export function requiredFormat(reader: StoreReader): number {
  const format = spaceFormat(reader);
  return format < treeFormat && hasSkipped(reader) ? treeFormat : format;
}

/** A space that has no counters here may have had revisions in a history that was lost. */
export function skipFirstSpaceRevision(transaction: StoreTransaction, skip: (known: number) => number): void {
  transaction.put(metaTree, firstRevisionKey, counterBytes(skip(newSpace(transaction).revision)));
}

/** Counters by owner. */
class CounterTable {
  readonly #section: Section;

  constructor(prefix: string) {
    this.#section = new Section(encodeUtf8(prefix));
  }

  owners(reader: StoreReader): readonly string[] {
    const { start, end } = this.#section;
    return Array.from(reader.range(metaTree, { start, end }), ({ key }) => decodeUtf8(key, start.length, key.length));
  }

  read(reader: StoreReader, owner: string): SpaceCounters {
    const stored = reader.get(metaTree, this.#key(owner));
    if (stored === undefined) return newSpace(reader);
    const fields = decodeCanonical(stored);
    if (!Array.isArray(fields) || fields.length !== 7 || !fields.every(isCounter) || fields[0] !== recordVersion)
      throw new InvariantError(`catalog: the stored counters of the key space ${owner} cannot be read`);
    const [, revision = 0, base = 0, changedAt = 0, bytes = 0, leases = 0, replacedBytes = 0] = fields;
    return { revision, base, changedAt, bytes, leases, replacedBytes };
  }

  write(
    transaction: StoreTransaction,
    owner: string,
    { revision, base, changedAt, bytes, leases, replacedBytes }: SpaceCounters,
  ): void {
    // Keys that were written past the space may have been counted out but not in.
    const counts = [revision, base, changedAt, bytes, leases, replacedBytes].map((count) =>
      Math.min(Math.max(0, count), Number.MAX_SAFE_INTEGER),
    );
    transaction.put(metaTree, this.#key(owner), encodeCanonical([recordVersion, ...counts]));
  }

  clear(transaction: StoreTransaction): void {
    for (const owner of this.owners(transaction)) transaction.delete(metaTree, this.#key(owner));
  }

  #key(owner: string): Uint8Array {
    return this.#section.outer(encodeUtf8(owner));
  }
}

export const liveCounters: CounterTable = new CounterTable("space/");
export const stagedCounters: CounterTable = new CounterTable("space-staged/");

export function counterBytes(value: number): Uint8Array {
  const bytes = new Uint8Array(8);
  writeCounter(bytes, 0, value);
  return bytes;
}

function runsOf(owner: string): Section {
  return new Section(encodeUtf8(`space-run/${owner}\0`));
}

export function beginRun(transaction: StoreTransaction, owner: string, revision: number, at: number): void {
  transaction.put(metaTree, runsOf(owner).outer(counterBytes(revision)), counterBytes(at));
}

/** The catalog's revision at a revision of a space after its `base`. 0 if that was compacted and forgotten. */
export function catalogRevisionOf(reader: StoreReader, owner: string, revision: number): number {
  const runs = runsOf(owner);
  const upTo = { start: runs.start, end: runs.outer(counterBytes(revision + 1)), reverse: true, limit: 1 };
  for (const { key, value } of reader.range(metaTree, upTo))
    return (readCounter(value, 0) ?? 0) + revision - (readCounter(key, runs.start.length) ?? 0);
  return 0;
}

/** Forgets up to `limit` runs of each space that ended before the catalog's revision `floor`. */
export function dropRuns(transaction: StoreTransaction, floor: number, limit: number): void {
  for (const owner of liveCounters.owners(transaction)) {
    const { start, end } = runsOf(owner);
    const begun: Uint8Array[] = [];
    for (const { key, value } of transaction.range(metaTree, { start, end, limit: limit + 1 })) {
      if ((readCounter(value, 0) ?? 0) > floor) break;
      begun.push(key);
    }
    for (const key of begun.slice(0, -1)) transaction.delete(metaTree, key);
  }
}

/*
 * Remembers the last compacted change of each kind in each namespace, so that a watch from below the floor can go on if it has missed nothing.
 *
 * The tree is no part of the replicated state: earlier releases do not write it, and snapshots do not carry it. Its summary names the compaction that
 * it belongs to, so whatever else moves the floor makes it void.
 */
import type { StoreReader, StoreTransaction } from "@revoada/fabric";
import { resourcePrefixes } from "@revoada/fabric/internal";
import { concatBytes } from "@revoada/utils";
import { commonLength } from "./bytes.ts";
import { decodeCanonical, encodeCanonical } from "./cbor.ts";
import { type CatalogState, historyKeyOf } from "./records.ts";
import { historyKey, slotTrees } from "./store-keys.ts";

const tree = "catalog/compacted";
const summaryKey = Uint8Array.of(0);
/** Precedes a prefix, whose value is a revision. */
const prefixMark = Uint8Array.of(1);
const maxPrefixes = 4_096;
/** How much of a compaction that is under way is read for one watch. */
const maxUnsweptBytes = 4_194_304;

interface Summary {
  /** All swept changes from this revision on are recorded. */
  readonly since: number;
  readonly prefixes: number;
}

function readSummary(reader: StoreReader, state: CatalogState): Summary | undefined {
  const bytes = reader.get(tree, summaryKey);
  if (bytes === undefined) return undefined;
  const [floor, swept, since, prefixes] = decodeCanonical(bytes) as [number, number, number, number];
  return floor === state.floor && swept === state.swept ? { since, prefixes } : undefined;
}

function readRecords(reader: StoreReader): { readonly key: Uint8Array; readonly revision: number }[] {
  return Array.from(reader.range(tree, { start: prefixMark }), ({ key, value }) => ({
    key,
    revision: decodeCanonical(value) as number,
  }));
}

/** Group, kind and namespace, or the first byte of a key that names no resource. */
function prefixOf(key: Uint8Array): Uint8Array {
  return (key[0] === 255 ? undefined : resourcePrefixes(key)[3]) ?? Uint8Array.of(key[0] as number);
}

/** Collects the changes that one command sweeps. */
export class SweptChanges {
  readonly #byPrefix = new Map<string, { readonly prefix: Uint8Array; revision: number }>();
  #last: { readonly prefix: Uint8Array; revision: number } | undefined;

  /** Revisions must not decrease. */
  add(key: Uint8Array, revision: number): void {
    const last = this.#last;
    // A resource may begin with the same byte as a key that is none.
    if (last !== undefined && last.prefix.length > 1 && commonLength(key, last.prefix) === last.prefix.length) {
      last.revision = revision;
      return;
    }
    this.#last = { prefix: prefixOf(key), revision };
    this.#byPrefix.set(String.fromCharCode(...this.#last.prefix), this.#last);
  }

  /** Records them, for a compaction that has led from `before` to `after`. */
  write(transaction: StoreTransaction, before: CatalogState, after: CatalogState): void {
    const summary = readSummary(transaction, before);
    if (summary === undefined) transaction.clear(tree);
    let { since, prefixes } = summary ?? { since: before.floor, prefixes: 0 };
    for (const { prefix, revision } of this.#byPrefix.values()) {
      const key = concatBytes([prefixMark, prefix]);
      if (transaction.get(tree, key) === undefined) prefixes++;
      transaction.put(tree, key, encodeCanonical(revision));
    }
    if (prefixes > maxPrefixes) {
      const newestFirst = readRecords(transaction).sort((one, other) => other.revision - one.revision);
      prefixes = maxPrefixes / 2;
      for (const { key, revision } of newestFirst.slice(prefixes)) {
        transaction.delete(tree, key);
        since = Math.max(since, revision + 1);
      }
    }
    transaction.put(tree, summaryKey, encodeCanonical([after.floor, after.swept, since, prefixes]));
  }
}

/** False only if no key under a wanted prefix has changed from the revision `from` up to the floor. */
export function mayHaveCompacted(
  reader: StoreReader,
  state: CatalogState,
  from: number,
  isWanted: (prefix: Uint8Array) => boolean,
): boolean {
  if (from < (readSummary(reader, state)?.since ?? state.floor)) return true;
  if (readRecords(reader).some(({ key, revision }) => revision >= from && isWanted(key.subarray(1)))) return true;
  const unswept = { start: historyKey(Math.max(from, state.swept), 0), end: historyKey(state.floor, 0) };
  let bytes = 0;
  for (const { value } of reader.range(slotTrees[state.slot].history, unswept)) {
    bytes += value.length;
    if (bytes > maxUnsweptBytes || isWanted(prefixOf(historyKeyOf(value)))) return true;
  }
  return false;
}

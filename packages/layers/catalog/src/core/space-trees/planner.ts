/*
 * The rules of writes to a space with trees of its own. They are part of the log's format. The work does not grow with the length of a range: a long
 * one is deleted by a pending deletion, read later by the client, and compared by tallies.
 */
import {
  FabricError,
  keySpaceLimits,
  type SpaceCompare,
  type SpaceEntry,
  type SpaceOperation,
  type SpaceRange,
  type SpaceTransaction,
} from "@revoada/fabric";
import {
  checkSpaceLimit,
  checkSpaceTransaction,
  meetsCondition,
  missingLease,
  type SpaceAnswers,
  spaceEntryBytes,
  type SpaceRequest,
  type SpaceStepAnswer,
} from "@revoada/fabric/internal";
import { keyAfter } from "@revoada/utils";
import { costOf, Postponed, scanCost, stepCost } from "./cost.ts";
import { bytesOf, type Head, type KeyHead } from "./head.ts";
import { allKeys, noBytes, type Span, spanOf } from "./span.ts";
import { verdictsOf } from "./tallies.ts";
import { crowdedDeletions, type TreeSpace } from "./tree-space.ts";
import { type Piece, WrittenSpans } from "./written-spans.ts";

type Step<Type extends SpaceOperation["type"]> = Extract<SpaceOperation, { type: Type }>;

export type PlannedChange =
  | {
      readonly type: "key";
      readonly key: Uint8Array;
      readonly entry: SpaceEntry | undefined;
      readonly replaced: Head | undefined;
    }
  | (Span & { readonly type: "span"; readonly lease: bigint | undefined });

/** A range of this cost is deleted at once, also if the transaction has used up its step. */
const smallCost = 16;
/** The entries of an answer. Further ones are left unread. */
const inlineBytes = 4_194_304;

function changedTwice(): FabricError {
  return new FabricError("CATALOG_INVALID_TRANSACTION", "a key is put twice, or put and deleted");
}

/** Computes one request without writing. Throws a refusal, or {@link Postponed}. */
export class Planner {
  /** In the order of their events. */
  readonly changes: PlannedChange[] = [];
  /** The work so far, also if the request was refused. */
  cost = 0;
  resultBytes = 0;
  putBytes = 0;
  hasUnread = false;
  readonly #space: TreeSpace;
  readonly #written = new WrittenSpans();
  #verdicts: ReadonlyMap<SpaceCompare, boolean> | undefined;
  #freedBytes = 0;
  #comparedBytes = 0;
  #comparedCost = 0;
  #deletedCost = 0;
  #hiddenCost = 0;
  #readCost = 0;
  #visits = 0;
  readonly #spans: Span[] = [];

  constructor(space: TreeSpace) {
    this.#space = space;
  }

  /** The revision after the request. */
  get revision(): number {
    return this.#space.revision + Number(this.changes.length > 0);
  }

  transact({
    transaction,
    tallies,
    quotaBytes = Infinity,
  }: Extract<SpaceRequest, { type: "txn" | "read" }>): SpaceAnswers["steps"] {
    checkSpaceTransaction(transaction);
    if (tallies !== undefined) {
      this.cost += scanCost;
      this.#verdicts = verdictsOf(this.#space, transaction, tallies);
    }
    const { succeeded, results } = this.#run(transaction);
    this.#checkQuota(quotaBytes);
    return { succeeded, results, revision: this.revision };
  }

  endLease(id: bigint): void {
    if (this.#space.stored.lease(id) === undefined) throw missingLease(id);
    this.#deleteAll(allKeys, id);
  }

  #checkQuota(quotaBytes: number): void {
    let lacking = this.putBytes - this.#freedBytes - Math.max(0, quotaBytes - this.#space.counters.bytes);
    if (lacking <= 0) return;
    // The size of the puts bounds this scan.
    for (const span of this.#spans) {
      for (const { key, head } of this.#live(span)) {
        lacking -= bytesOf(key, head);
        if (lacking <= 0) return;
      }
    }
    // Their keys are still counted.
    if (this.#space.deletions.length > 0) throw new Postponed();
    throw new FabricError("CATALOG_QUOTA_EXCEEDED", `the key space would exceed its quota of ${quotaBytes} bytes`);
  }

  #run(transaction: SpaceTransaction): Extract<SpaceStepAnswer, { type: "txn" }> {
    const succeeded = transaction.compare.every((compare) => this.#verdicts?.get(compare) ?? this.#holds(compare));
    const results = (succeeded ? transaction.then : transaction.else).map((step) => {
      if (step.type === "put") return this.#put(step);
      if (step.type === "txn") return this.#run(step);
      return step.type === "get" ? this.#get(step) : this.#delete(step);
    });
    return { type: "txn", succeeded, results };
  }

  #holds(compare: SpaceCompare): boolean {
    let isEmpty = true;
    for (const { key, head } of this.#live(compare)) {
      const entry = this.#space.entry(key, head, compare.target === "value");
      const cost = costOf(key, entry.value.length);
      this.cost += cost;
      if (compare.end === undefined) this.#comparedBytes += entry.value.length;
      else this.#comparedCost += cost;
      checkSpaceLimit(this.#comparedBytes, keySpaceLimits.readBytes, "bytes of compared values");
      if (this.#comparedCost > scanCost) throw new Postponed();
      if (!meetsCondition(entry, compare)) return false;
      isEmpty = false;
    }
    return !isEmpty || meetsCondition(undefined, compare);
  }

  #put(put: Step<"put">): SpaceStepAnswer {
    const space = this.#space;
    const { key } = put;
    const replaced = space.head(key);
    const kept = (): Head => {
      if (replaced !== undefined) return replaced;
      throw new FabricError("CATALOG_KEY_NOT_FOUND", "a put keeps the value or lease of a key that does not exist");
    };
    const value = put.value === "keep" ? space.entry(key, kept()).value : put.value;
    const lease = put.lease === "keep" ? kept().lease : put.lease;
    if (lease !== undefined && space.stored.lease(lease) === undefined) throw missingLease(lease);
    const written = this.#written.at(key);
    if (written !== undefined && (written.entry ?? replaced) !== undefined) throw changedTwice();
    const modRevision = space.revision + 1;
    const createRevision = replaced?.createRevision ?? modRevision;
    const entry = { key, value, createRevision, modRevision, version: (replaced?.version ?? 0) + 1, lease };
    this.#written.add({ key }, entry);
    this.#change(key, entry, replaced);
    checkSpaceLimit(this.putBytes, keySpaceLimits.transactionBytes, "written bytes");
    if (put.previous !== true || replaced === undefined) return { type: "put" };
    if (!this.#reserve(bytesOf(key, replaced))) return this.#unread([{ range: { key } }]);
    return { type: "put", previous: space.entry(key, replaced) };
  }

  #delete(step: Step<"delete">): SpaceStepAnswer {
    const pieces = step.limit === undefined ? this.#piecesOf(step) : this.#firstPieces(step, step.limit);
    let deleted: KeyHead[] | undefined = [];
    for (const { range, written } of pieces) {
      if (written !== undefined) throw changedTwice();
      this.#written.add(range);
      const versions = this.#deleteAll(range, undefined);
      if (versions === undefined) deleted = undefined;
      else deleted?.push(...versions);
    }
    if (deleted === undefined) return this.#unread(pieces);
    const returned = step.previous === true ? deleted : [];
    if (!this.#reserve(returned.reduce((sum, { key, head }) => sum + bytesOf(key, head), 0)))
      return this.#unread(pieces);
    return {
      type: "delete",
      deleted: deleted.length,
      previous: returned.map(({ key, head }) => this.#space.entry(key, head)),
    };
  }

  /** Returns the deleted versions, or undefined if they are left to a pending deletion. */
  #deleteAll(range: SpaceRange, lease: bigint | undefined): readonly KeyHead[] | undefined {
    const allowed =
      this.#deletedCost < keySpaceLimits.operations ? Math.max(smallCost, stepCost - this.#deletedCost) : 0;
    const versions: KeyHead[] = [];
    let cost = 0;
    for (const version of this.#live(range, lease)) {
      versions.push(version);
      cost += costOf(version.key);
      if (cost > allowed) break;
    }
    this.#deletedCost += cost;
    if (cost <= allowed || range.end === undefined) {
      for (const { key, head } of versions) this.#change(key, undefined, head);
      return versions;
    }
    if (this.#space.deletions.length >= crowdedDeletions) throw new Postponed();
    // The watches of keys outside this span are left alone.
    const { layout, reader } = this.#space;
    const end = lease === undefined ? range.end : layout.attachedTo(lease).upperBound(reader);
    const span = spanOf({ key: (versions[0] as KeyHead).key, end });
    checkSpaceLimit(this.#spans.push(span), keySpaceLimits.longDeletions, "deletions of long ranges");
    this.changes.push({ type: "span", ...span, lease });
    return undefined;
  }

  #get(step: Step<"get">): SpaceStepAnswer {
    const space = this.#space;
    const { limit = Infinity, keysOnly = false } = step;
    const pieces = this.#piecesOf(step);
    const found: (KeyHead | SpaceEntry)[] = [];
    for (const { range, written } of pieces) {
      if (written?.entry !== undefined) found.push(written.entry);
      for (const version of written === undefined ? space.candidates(range, space.revision) : []) {
        this.cost += costOf(version.key);
        this.#readCost += costOf(version.key);
        if (this.#readCost > scanCost && range.end !== undefined) return this.#unread(pieces);
        if (space.deletionOf(version.key, version.head) === undefined) found.push(version);
      }
    }
    const returned = found.slice(0, limit);
    let bytes = 0;
    for (const one of returned) {
      const valueBytes = "head" in one ? one.head.valueBytes : one.value.length;
      bytes += one.key.length + (keysOnly ? 0 : valueBytes) + keySpaceLimits.entryBytes;
    }
    if (!this.#reserve(bytes)) return this.#unread(pieces);
    const entries = returned.map((one) => {
      if ("head" in one) return space.entry(one.key, one.head, !keysOnly);
      return keysOnly ? { ...one, value: noBytes } : one;
    });
    return { type: "get", entries, count: found.length };
  }

  #change(key: Uint8Array, entry: SpaceEntry | undefined, replaced: Head | undefined): void {
    this.changes.push({ type: "key", key, entry, replaced });
    this.cost += costOf(key, entry?.value.length);
    this.putBytes += spaceEntryBytes(entry);
    this.#freedBytes += bytesOf(key, replaced);
  }

  /** The keys before the transaction. */
  *#live(range: SpaceRange, lease?: bigint): Generator<KeyHead, void, undefined> {
    for (const version of this.#space.candidates(range, this.#space.revision, lease)) {
      this.cost += costOf(version.key);
      if (this.#space.deletionOf(version.key, version.head) === undefined) yield version;
      else if (range.end !== undefined && (this.#hiddenCost += costOf(version.key)) > scanCost) throw new Postponed();
    }
  }

  /** Without those that were deleted. */
  #piecesOf(range: SpaceRange): Piece[] {
    const pieces = this.#written.piecesOf(range);
    this.#visit(pieces.length);
    return pieces.filter(({ written }) => written === undefined || written.entry !== undefined);
  }

  /** The pieces that hold the first keys of a range. */
  #firstPieces(whole: SpaceRange, limit: number): Piece[] {
    const pieces = limit === 0 ? [] : this.#piecesOf(whole);
    let left = limit;
    for (const [at, { range, written }] of pieces.entries()) {
      if (written !== undefined) break;
      for (const { key } of this.#live(range)) {
        this.#visit(costOf(key));
        if (--left === 0) return [...pieces.slice(0, at), { range: { key: range.key, end: keyAfter(key) } }];
      }
    }
    return pieces;
  }

  #visit(count: number): void {
    this.cost += count;
    this.#visits += count;
    checkSpaceLimit(this.#visits, keySpaceLimits.visits, "visited keys");
  }

  /** False if the answer has no room for that much. */
  #reserve(bytes: number): boolean {
    if (bytes > 0 && this.resultBytes + bytes > inlineBytes) return false;
    this.resultBytes += bytes;
    return true;
  }

  /** No key changes twice, so what a step sees is either the state before the transaction or the one after it. */
  #unread(pieces: readonly Piece[]): SpaceStepAnswer {
    this.hasUnread = true;
    const parts = pieces.map(({ range, written }) => ({
      ...range,
      revision: this.#space.revision + Number(written !== undefined),
    }));
    for (const { key, end } of parts) this.resultBytes += key.length + (end?.length ?? 0) + 24;
    checkSpaceLimit(this.resultBytes, inlineBytes + keySpaceLimits.transactionBytes, "bytes of ranges to read");
    return { type: "unread", parts };
  }
}

import type {
  CatalogEntry,
  CatalogOperation,
  CatalogTransaction,
  Compare,
  OperationResult,
  StoreReader,
} from "@revoada/fabric";
import { compareBytes, equalBytes } from "@revoada/utils";
import { boundsOf, type KeyRange } from "./bytes.ts";
import type { ConditionalPut } from "./conditional-put.ts";
import { fenceRefusal, leaseNotFound, readLease } from "./lease-records.ts";
import { catalogLimits } from "./limits.ts";
import { currentKeys, effectiveRevision, entryOf, loadEntry, readCurrent, readEntry } from "./read.ts";
import type { CatalogState, CurrentRecord } from "./records.ts";
import type { Refusal } from "./result.ts";
import { SortedMap } from "./sorted-map.ts";

/** A change that a transaction makes. `createRevision` is as stored: 0 for a key that a restore made. */
export type Change =
  | {
      readonly type: "put";
      readonly key: Uint8Array;
      readonly value: Uint8Array;
      readonly createRevision: number;
      readonly version: number;
      readonly lease?: number | undefined;
      /** The lease that the key was attached to before. */
      readonly leaseBefore?: number | undefined;
      readonly replaced?: CurrentRecord | undefined;
      /** The replaced value, if it was read for the result. */
      readonly previous?: CatalogEntry | undefined;
    }
  | {
      readonly type: "delete";
      readonly key: Uint8Array;
      readonly leaseBefore?: number | undefined;
      /** May be absent for a key with a lease. */
      readonly replaced?: CurrentRecord | undefined;
    };

export type PutChange = Extract<Change, { type: "put" }>;

export interface Evaluation {
  readonly succeeded: boolean;
  readonly results: readonly OperationResult[];
  readonly changes: readonly Change[];
}

function relates(left: number, is: Compare["is"], right: number): boolean {
  switch (is) {
    case "=":
      return left === right;
    case "!=":
      return left !== right;
    case "<":
      return left < right;
    case ">":
      return left > right;
  }
}

export function putChange(
  state: CatalogState,
  { key, value, lease }: { readonly key: Uint8Array; readonly value: Uint8Array; readonly lease?: number },
  replaced: CurrentRecord | undefined,
  previous: CatalogEntry | undefined,
): PutChange {
  const createRevision = replaced?.createRevision ?? state.revision + 1;
  const version = (replaced?.version ?? 0) + 1;
  return { type: "put", key, value, createRevision, version, lease, leaseBefore: replaced?.lease, replaced, previous };
}

/** The change that {@link evaluate} would compute without `readsPrevious`, or undefined if the condition fails. `known` saves reading the key's record. */
export function evaluatePut(
  reader: StoreReader,
  state: CatalogState,
  put: ConditionalPut,
  known?: CurrentRecord,
): PutChange | undefined {
  const record = known ?? readCurrent(reader, state, put.key);
  const modRevision = record === undefined ? 0 : effectiveRevision(state, record.modRevision);
  return modRevision === put.modRevision ? putChange(state, put, record, undefined) : undefined;
}

/** Runs the operations of one branch in order and collects their changes. Each operation sees the earlier ones. */
class BranchRun {
  readonly #reader: StoreReader;
  readonly #state: CatalogState;
  readonly #readsPrevious: boolean;
  #sortedChanges: SortedMap<Change> | undefined;
  readonly #changes: Change[] = [];
  readonly #results: OperationResult[] = [];
  /** Keys attached to each lease. Detached keys are not subtracted. */
  #attached: Map<number, number> | undefined;
  #resultBytes = 0;
  #previousBytes = 0;

  /** The last lookup: most transactions compare a key and then put it. */
  #lastKey: Uint8Array | undefined;
  #lastRecord: CurrentRecord | undefined;

  constructor(reader: StoreReader, state: CatalogState, readsPrevious: boolean) {
    this.#readsPrevious = readsPrevious;
    this.#reader = reader;
    this.#state = state;
  }

  get changes(): readonly Change[] {
    return this.#changes;
  }

  get results(): readonly OperationResult[] {
    return this.#results;
  }

  /** As in etcd, a missing key has revisions and version 0, and every comparison of its value fails. */
  holds(compare: Compare): boolean {
    const record = this.#current(compare.key);
    if (compare.target === "value") {
      const entry = record && loadEntry(this.#reader, this.#state, compare.key, record);
      return entry !== undefined && equalBytes(entry.value, compare.value) === (compare.is === "=");
    }
    const entry = record && entryOf(this.#state, compare.key, record, compare.key);
    return relates(entry?.[compare.target] ?? 0, compare.is, compare.value);
  }

  run(operation: CatalogOperation): Refusal | undefined {
    switch (operation.type) {
      case "put":
        return this.#put(operation);
      case "delete":
        return this.#delete({ start: operation.key, end: operation.end });
      case "get":
        return this.#get({ start: operation.key, end: operation.end }, operation.limit ?? Number.POSITIVE_INFINITY);
    }
  }

  /** The changes so far by key. Built on demand: most transactions only put. */
  get #pending(): SortedMap<Change> {
    const sorted = (this.#sortedChanges ??= new SortedMap());
    for (const change of this.#changes.slice(sorted.size)) sorted.put(change.key, change);
    return sorted;
  }

  #current(key: Uint8Array): CurrentRecord | undefined {
    if (this.#lastKey === undefined || !equalBytes(key, this.#lastKey)) {
      this.#lastRecord = readCurrent(this.#reader, this.#state, key);
      this.#lastKey = key;
    }
    return this.#lastRecord;
  }

  #put(put: Extract<CatalogOperation, { type: "put" }>): Refusal | undefined {
    const { key, lease } = put;
    const record = this.#current(key);
    const fault = lease === undefined || lease === record?.lease ? undefined : this.#attach(lease);
    if (fault !== undefined) return fault;
    const previous = record === undefined || !this.#readsPrevious ? undefined : this.#previous(key, record);
    this.#changes.push(putChange(this.#state, put, record, previous));
    this.#results.push(previous === undefined ? { type: "put" } : { type: "put", previous });
    return undefined;
  }

  #previous(key: Uint8Array, record: CurrentRecord): CatalogEntry | undefined {
    if (this.#previousBytes > catalogLimits.previousBytes) return undefined;
    const entry = loadEntry(this.#reader, this.#state, key, record);
    this.#previousBytes += entry.value.length;
    return this.#previousBytes > catalogLimits.previousBytes ? undefined : entry;
  }

  #attach(id: number): Refusal | undefined {
    const lease = readLease(this.#reader, id);
    if (lease === undefined) return leaseNotFound(id);
    this.#attached ??= new Map();
    const attached = (this.#attached.get(id) ?? 0) + 1;
    this.#attached.set(id, attached);
    if (lease.keys + attached <= catalogLimits.leaseKeys) return undefined;
    return { code: "CATALOG_LEASE_LIMIT", message: `lease ${id} would have more than ${catalogLimits.leaseKeys} keys` };
  }

  #delete(range: KeyRange): Refusal | undefined {
    let deleted = 0;
    for (const { key, record } of currentKeys(this.#reader, this.#state, range)) {
      if (this.#pending.get(key) !== undefined) continue;
      if (this.#changes.length >= catalogLimits.changes) {
        return { code: "CATALOG_TOO_LARGE", message: `more than ${catalogLimits.changes} keys would change` };
      }
      this.#changes.push({ type: "delete", key, leaseBefore: record.lease, replaced: record });
      deleted++;
    }
    this.#results.push({ type: "delete", deleted });
    return undefined;
  }

  #get(range: KeyRange, limit: number): Refusal | undefined {
    const entries: CatalogEntry[] = [];
    let more = false;
    for (const entry of this.#entries(range)) {
      if (entries.length >= limit) {
        more = true;
        break;
      }
      this.#resultBytes += entry.key.length + entry.value.length;
      if (this.#resultBytes > catalogLimits.resultBytes) {
        return { code: "CATALOG_TOO_LARGE", message: `the results are larger than ${catalogLimits.resultBytes} bytes` };
      }
      entries.push(entry);
    }
    this.#results.push({ type: "get", entries, more });
    return undefined;
  }

  /** The range as it is after the operations that came before, in key order. */
  *#entries(range: KeyRange): Generator<CatalogEntry, void, undefined> {
    const pending = this.#pending.entries(boundsOf(range));
    let next = pending.next();
    for (const { key } of currentKeys(this.#reader, this.#state, range)) {
      while (next.done !== true && compareBytes(next.value.key, key) < 0) {
        if (next.value.value.type === "put") yield this.#entryOf(next.value.value);
        next = pending.next();
      }
      if (next.done !== true && compareBytes(next.value.key, key) === 0) continue;
      const entry = readEntry(this.#reader, this.#state, key);
      if (entry !== undefined) yield entry;
    }
    for (; next.done !== true; next = pending.next()) {
      if (next.value.value.type === "put") yield this.#entryOf(next.value.value);
    }
  }

  #entryOf(change: PutChange): CatalogEntry {
    const { createRevision, version, lease } = change;
    return entryOf(
      this.#state,
      change.key,
      { createRevision, modRevision: this.#state.revision + 1, version, place: 0, lease },
      change.value,
    );
  }
}

/** Computes the results and changes of a validated transaction without writing. Puts report the replaced value only if `readsPrevious`. */
export function evaluate(
  reader: StoreReader,
  state: CatalogState,
  transaction: CatalogTransaction,
  readsPrevious = true,
): Evaluation | { readonly refusal: Refusal } {
  const fenced = fenceRefusal(reader, transaction.fence);
  if (fenced !== undefined) return { refusal: fenced };
  const run = new BranchRun(reader, state, readsPrevious);
  const succeeded = transaction.compare.every((compare) => run.holds(compare));
  for (const operation of succeeded ? transaction.then : transaction.else) {
    const refusal = run.run(operation);
    if (refusal !== undefined) return { refusal };
  }
  return { succeeded, results: run.results, changes: run.changes };
}

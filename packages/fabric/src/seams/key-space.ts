import type { WaitOptions } from "./clock.ts";

/** Limits of a {@link KeySpace}. */
export const keySpaceLimits = {
  /** Longest key that can be put. */
  keyBytes: 65_536,
  valueBytes: 1_572_864,
  /** What an entry counts beside its key and value. */
  entryBytes: 64,
  /** Keys and values of a transaction, in all its branches and conditions. */
  transactionBytes: 3_145_728,
  /** Conditions and operations of a transaction, nested ones included. */
  operations: 16_384,
  /** Levels of nested transactions. */
  depth: 128,
  /** Keys that one transaction may change until all members are upgraded. Afterwards there is no limit. */
  changes: 16_384,
  /** Keys that one transaction may delete with a `limit`. */
  visits: 131_072,
  /** Values of single keys that one transaction may compare. */
  readBytes: 134_217_728,
  /** Entries that one transaction may return. Here each counts 512 bytes beside its key and value. */
  resultBytes: 2_147_483_648,
  /** The history of a space that was never given a quota. */
  historyBytes: 268_435_456,
  /** Ranges of more than 16 keys that one transaction may delete. */
  longDeletions: 1_024,
  leases: 1_048_576,
  /** Keys that may be attached to one lease until all members are upgraded. Afterwards there is no limit. */
  leaseKeys: 16_384,
  leaseTtlMinMs: 1_000,
  leaseTtlMaxMs: 9_000_000_000_000,
} as const;

/** One key, or the keys from `key` up to `end`. */
export interface SpaceRange {
  readonly key: Uint8Array;
  /** Exclusive. Empty: no upper bound. Absent: only `key` itself. */
  readonly end?: Uint8Array | undefined;
}

/** One key's value at a revision. */
export interface SpaceEntry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly createRevision: number;
  readonly modRevision: number;
  /** 1 at creation, +1 per change. */
  readonly version: number;
  /** The lease that this value was put with, even if it has ended since. */
  readonly lease?: bigint | undefined;
}

/** A condition that every key of a range must meet. If there is none, revisions, version and lease count as 0, and a condition on the value fails. */
export type SpaceCompare = SpaceRange & { readonly is: "=" | "!=" | "<" | ">" } & (
    | { readonly target: "createRevision" | "modRevision" | "version"; readonly value: number }
    | { readonly target: "value"; readonly value: Uint8Array }
    | { readonly target: "lease"; readonly value: bigint }
  );

/** A step of a transaction. It sees the earlier steps. With `previous`, its result has what it replaced or deleted. */
export type SpaceOperation =
  | {
      readonly type: "put";
      readonly key: Uint8Array;
      /** `keep`, here and in `lease`, rejects with `CATALOG_KEY_NOT_FOUND` if the key does not exist. */
      readonly value: Uint8Array | "keep";
      /** Absent: the key is detached from its lease. */
      readonly lease?: bigint | "keep" | undefined;
      readonly previous?: boolean | undefined;
    }
  | (SpaceRange & {
      readonly type: "delete";
      /** Deletes only the first keys. */
      readonly limit?: number | undefined;
      readonly previous?: boolean | undefined;
    })
  | (SpaceRange & {
      readonly type: "get";
      /** 0 only counts. */
      readonly limit?: number | undefined;
      readonly keysOnly?: boolean | undefined;
    })
  | (SpaceTransaction & { readonly type: "txn" });

/** Runs `then` if all conditions hold, and otherwise `else`. Conditions see the state before the outermost transaction. */
export interface SpaceTransaction {
  readonly compare: readonly SpaceCompare[];
  readonly then: readonly SpaceOperation[];
  readonly else: readonly SpaceOperation[];
}

/** The result of a {@link SpaceOperation}. `count` ignores the limit. `pages` takes the place of `previous` or `entries`: see {@link KeySpace.txn}. */
export type SpaceResult =
  | { readonly type: "put"; readonly previous?: SpaceEntry }
  | {
      readonly type: "delete";
      readonly deleted: number;
      readonly previous: readonly SpaceEntry[];
      readonly pages?: () => AsyncIterable<readonly SpaceEntry[]>;
    }
  | {
      readonly type: "get";
      readonly entries: readonly SpaceEntry[];
      readonly count: number;
      readonly pages?: () => AsyncIterable<readonly SpaceEntry[]>;
    }
  | { readonly type: "txn"; readonly succeeded: boolean; readonly results: readonly SpaceResult[] };

/** The result of a {@link SpaceTransaction}. */
export interface SpaceOutcome {
  readonly succeeded: boolean;
  /** The revision of the space after the transaction. */
  readonly revision: number;
  readonly results: readonly SpaceResult[];
}

/** A request of {@link KeySpace.range}. */
export interface SpaceQuery extends SpaceRange {
  /** Absent: the newest. Rejects with `CATALOG_COMPACTED` or `CATALOG_FUTURE_REVISION`. */
  readonly revision?: number | undefined;
  /** 0 only counts. */
  readonly limit?: number | undefined;
  /** Ends the result early, with `more`, at about this many bytes. The first entry is always returned. */
  readonly maxBytes?: number | undefined;
  readonly keysOnly?: boolean | undefined;
  /** False if `count` is not needed, which is faster for a page of a long range. */
  readonly count?: boolean | undefined;
}

/** The result of {@link KeySpace.range}. */
export interface SpacePage {
  /** The newest revision of the space, also if an older one was read. */
  readonly revision: number;
  readonly entries: readonly SpaceEntry[];
  readonly more: boolean;
  /** The number of keys in the range, ignoring the limit. */
  readonly count: number;
}

/** A change of one key. */
export type SpaceEvent =
  | { readonly type: "put"; readonly entry: SpaceEntry; readonly previous?: SpaceEntry }
  | { readonly type: "delete"; readonly key: Uint8Array; readonly previous?: SpaceEntry };

/** A notification of a {@link SpaceWatch}. */
export type SpaceBatch =
  /** All changes of the range at one revision. */
  | { readonly type: "events"; readonly revision: number; readonly events: readonly SpaceEvent[] }
  /** Every change up to `revision` has been delivered. */
  | { readonly type: "progress"; readonly revision: number }
  /** Changes up to `revision` were compacted, or replaced by a restore. The watch ends. */
  | { readonly type: "compacted"; readonly revision: number };

/** A request of {@link KeySpace.watch}. */
export interface SpaceWatchRequest extends SpaceRange {
  /** The first revision to deliver: usually one more than that of a read. */
  readonly fromRevision: number;
  /** The most memory for the events of one revision, each with 512 bytes beside its key and values. A larger one counts as compacted. */
  readonly maxBytes?: number | undefined;
  /** Adds the previous values. */
  readonly previous?: boolean | undefined;
  readonly signal: AbortSignal;
}

/** The changes of a range, in order and exactly once. It can be iterated once. A slow consumer is served from history. */
export interface SpaceWatch extends AsyncIterable<SpaceBatch> {
  /**
   * Asks for a `progress` that is at least as new as every answer of the space so far, and as this node's replica. It follows the events up to its revision. Requests may share
   * one, and `progress` also comes unasked, at most twice a minute.
   */
  requestProgress(): void;
}

/** The result of {@link KeySpace.status}. */
export interface SpaceStatus {
  readonly revision: number;
  /** The oldest revision that can be read, or 0 if all can. A watch can start at the next one. */
  readonly compactedRevision: number;
  /** The size of the live entries, each with 64 bytes beside its key and value. It follows a large deletion with a delay. */
  readonly bytes: number;
  /** The size of the replaced entries and the deletions that are kept. Absent until all members are upgraded. */
  readonly historyBytes?: number;
  /** True while puts and grants are refused because disks are full. */
  readonly isDiskFull?: boolean;
  readonly leases: number;
  /** The replicated log, as the answering replica knows it. Absent if there is none. */
  readonly log?: {
    readonly clusterId: string;
    readonly term: number;
    readonly commitIndex: number;
    readonly appliedIndex: number;
    /** True while the replica hears a leader, however far behind it is. */
    readonly quorum?: boolean;
  };
}

/** Options of reads. `stale` answers from one replica without asking the leader. */
export interface SpaceReadOptions {
  readonly consistency?: "linearizable" | "stale";
  readonly signal?: AbortSignal;
}

/**
 * A replicated key-value store with etcd's data model that belongs to one owner. Its keys and leases are apart from the cluster's and from those of
 * other spaces, are part of snapshots, and are not encrypted.
 *
 * Its revision begins at 1 and rises by one with each transaction that changes a key. The owner chooses the id of a lease: a signed 64-bit integer
 * other than 0.
 *
 * Calls reject like those of `Catalog` and `Leases`, within {@link keySpaceLimits}. Writes reject with `CATALOG_SPACES_UNSUPPORTED` while a member of
 * the cluster runs a release without key spaces.
 */
export interface KeySpace {
  range(query: SpaceQuery, options?: SpaceReadOptions): Promise<SpacePage>;
  /**
   * Commits all changes at one revision, or none. Rejects with `CATALOG_INVALID_TRANSACTION` if the steps that run put a key twice, or change it
   * both ways, and with `CATALOG_QUOTA_EXCEEDED` if they would grow the live entries beyond `quotaBytes`. History gives way to them. Concurrent
   * calls share a log entry.
   *
   * With `inPages`, a long result has an empty list, and `pages`, which reads its entries from history at each call. `consistency` applies only if no
   * branch writes.
   */
  txn(
    transaction: SpaceTransaction,
    options?: WaitOptions &
      Pick<SpaceReadOptions, "consistency"> & { readonly quotaBytes?: number; readonly inPages?: boolean },
  ): Promise<SpaceOutcome>;
  watch(request: SpaceWatchRequest): SpaceWatch;
  /**
   * Drops the history before `revision`, unless it is gone already. A watch can still start there, but gets no previous values for that revision.
   * With `physical`, it resolves only once the room is free. Rejects with `CATALOG_FUTURE_REVISION`, and with `CATALOG_SPACES_UNSUPPORTED` until all
   * members are upgraded.
   */
  dropHistory?(
    revision: number,
    options?: WaitOptions & { readonly physical?: boolean },
  ): Promise<{ readonly revision: number }>;
  status(options?: SpaceReadOptions): Promise<SpaceStatus>;
  /** Rejects with `CATALOG_LEASE_EXISTS` if the id is in use. The revision does not change. */
  grant(
    lease: { readonly id: bigint; readonly ttlMs: number },
    options?: WaitOptions,
  ): Promise<{ readonly revision: number }>;
  /** Ends a lease and deletes its keys at one revision. */
  revoke(id: bigint, options?: WaitOptions): Promise<{ readonly revision: number }>;
  /** Renews a lease, without a log entry. Count `ttlMs` from before the call. */
  keepAlive(id: bigint, options?: WaitOptions): Promise<{ readonly ttlMs: number }>;
  timeToLive(id: bigint, options?: WaitOptions): Promise<{ readonly ttlMs: number; readonly remainingMs: number }>;
  /** The keys of a lease, in byte order. */
  leaseKeys(id: bigint, options?: SpaceReadOptions): Promise<readonly Uint8Array[]>;
  /** The ids of all leases, in no particular order. */
  leases(options?: SpaceReadOptions): Promise<readonly bigint[]>;
}

import type { ClusterId, LogIndex, Term } from "../ids.ts";
import type { ResultDetail } from "./consensus.ts";

/** Bounds of a scan over one tree, in byte order. `start` is inclusive, `end` exclusive. */
export interface StoreRange {
  readonly start?: Uint8Array;
  readonly end?: Uint8Array;
  readonly reverse?: boolean;
  readonly limit?: number;
}

/** Reads over named trees of byte keys in lexicographic order. Returned bytes belong to the caller. */
export interface StoreReader {
  get(tree: string, key: Uint8Array): Uint8Array | undefined;
  /** Like `get`, without a copy. The bytes must not be modified, and are valid only until the next call on the store. */
  peek?(tree: string, key: Uint8Array): Uint8Array | undefined;
  range(tree: string, range?: StoreRange): Iterable<{ readonly key: Uint8Array; readonly value: Uint8Array }>;
  /** Like `range`, without copies. The bytes of an entry must not be modified, and are valid only until the next entry is read. */
  peekRange?: StoreReader["range"];
  /** Counts the keys in a range. Present only if the store can do so without a scan. */
  count?(tree: string, range?: Pick<StoreRange, "start" | "end">): number;
  /** Like `count`, but yields every few milliseconds so that others can run. The reader must not change meanwhile. */
  countSteps?(tree: string, range?: Pick<StoreRange, "start" | "end">): Generator<void, number, undefined>;
  /** Names of the trees that are not empty, sorted. */
  trees(): readonly string[];
}

/** Reads see the transaction's own writes. Keys: 1–1,024 bytes. */
export interface StoreTransaction extends StoreReader {
  /** True if `put` copies its arguments, so that the caller may reuse them. */
  readonly copiesInput?: boolean;
  put(tree: string, key: Uint8Array, value: Uint8Array): void;
  /** Like `put`, for a key that is expected to be the highest of its tree and to be read rarely. */
  append?(tree: string, key: Uint8Array, value: Uint8Array): void;
  /** Returns true if the key existed. */
  delete(tree: string, key: Uint8Array): boolean;
  /** Like `delete`, but does not look up whether the key exists. */
  erase?(tree: string, key: Uint8Array): void;
  clear(tree: string): void;
}

/** A read snapshot, isolated from later transactions. */
export interface StoreView extends StoreReader {
  dispose(): void;
}

/** A replacement for the whole content of a store. It is invisible until `commit`, and a crash before that leaves nothing of it. */
export interface StoreReplacement {
  /** Adds an entry. The last write to a key wins. */
  put(tree: string, key: Uint8Array, value: Uint8Array): void;
  /** Resolves once more may be put. Keeps memory bounded. */
  drained(): Promise<void>;
  /**
   * Makes the replacement the content of the store, atomically, and durably if the store is durable. The old content is deleted afterwards in small
   * steps.
   */
  commit(): Promise<void>;
  /** Discards the replacement. Does nothing after `commit`. */
  abandon(): Promise<void>;
}

/** Temporary storage for chunks that are written once and then read in order. Disposing it frees them. */
export interface Spool extends AsyncDisposable {
  /** Calls must not overlap. The chunk must not be modified afterwards. */
  append(chunk: Uint8Array): Promise<void>;
  chunks(): AsyncIterable<Uint8Array>;
}

/** Storage for the replicated state: one ordered store, one writer, atomic transactions. */
export interface MachineStore extends StoreReader, AsyncDisposable {
  /** True if flushed transactions survive the process. */
  readonly durable: boolean;
  /** The store's newest file format, if earlier releases cannot open it. */
  readonly upgrade?: {
    readonly format: number;
    /** The store changes to `format` for good at the first flush at which `isAllowed` returns true. */
    allowWhen(isAllowed: () => boolean): void;
  };
  /** Runs `body` as one atomic transaction; a throw leaves nothing behind and is passed on. Never nested. */
  transact<T>(body: (transaction: StoreTransaction) => T): T;
  view(): StoreView;
  /**
   * Begins replacing the whole content, one replacement at a time. The commit also overwrites transactions made
   * meanwhile. Open views keep their snapshot.
   */
  replace(): Promise<StoreReplacement>;
  /** Opens a spool on the store's disk. Without it, a restore holds its snapshot in memory. */
  spool?(): Promise<Spool>;
  /** The bytes that the store takes on its disk, and those that it has yet to write there. */
  diskUsage?(): { readonly fileBytes: number; readonly unflushedBytes: number };
  /** Gives the space of deleted entries back to the file system, as far as open views allow. Reads and transactions go on meanwhile. */
  shrink?(): Promise<void>;
  /** Makes every transaction that has returned durable. */
  flush(): Promise<void>;
  close(): Promise<void>;
}

/** The context of an applied command. It holds replicated data only, so that apply is deterministic. */
export interface ApplyContext {
  readonly clusterId: ClusterId;
  readonly index: LogIndex;
  readonly term: Term;
  /** Committed time: the larger of the command's and the previous one's, milliseconds since the epoch. */
  readonly timeMs: number;
  /** False while the mode is read-only: catalog writes are then refused. */
  readonly writable: boolean;
  /** True if the command may state what its proposer read, and be applied on that basis. Must be the same on all replicas. Default: false. */
  readonly trustsHints?: boolean;
}

/** A command for a {@link SubMachine}. */
export interface SubCommand {
  readonly command: Uint8Array;
  readonly context: ApplyContext;
}

/**
 * A part of the one machine. Its trees are its own; it writes only through the transaction that it is given.
 *
 * `apply` must be deterministic and must not throw for any bytes: a refusal is a result. Snapshots, restoring and hashing are
 * done over `trees` by the machine itself.
 */
export interface SubMachine {
  readonly name: string;
  readonly trees: readonly string[];
  /** The last ones of `trees`, if earlier releases lack them. Snapshots leave them out while they are empty, so that those releases can read them. */
  readonly addedTrees?: readonly string[];
  apply(transaction: StoreTransaction, command: Uint8Array, context: ApplyContext): Uint8Array;
  /** Applies consecutive commands with the same effect as `apply`, at a lower cost. May leave out what `detail` does not need. */
  applyAll?(
    transaction: StoreTransaction,
    commands: readonly SubCommand[],
    detail: ResultDetail,
  ): readonly (Uint8Array | undefined)[];
  /**
   * Advances the revision by `count` and gives up all history, so that revisions of lost entries are never used again. With `wallMs`, the time of the
   * recovery or repair, it should instead go beyond all that was used since any earlier return to the same state.
   */
  skipRevisions?(transaction: StoreTransaction, count: number, wallMs?: number): void;
  /** Called once after the transaction that held the applied commands has committed: the moment to wake watchers. */
  committed(): void;
  /** Called after a snapshot replaced the store, and once before the first apply. Must rebuild caches. */
  restored(store: StoreReader): void;
}

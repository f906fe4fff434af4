import {
  type Catalog,
  type CatalogEntry,
  type CatalogTransaction,
  type Clock,
  type ClusterId,
  type DiskRoom,
  type Fence,
  InvalidValueError,
  type Leadership,
  type LeaseOptions,
  type Leases,
  LeasesUnsupportedError,
  type Logger,
  type MachineStore,
  type Metrics,
  noLeases,
  parseFence,
  type ProposeOptions,
  type RangeRequest,
  type RangeResult,
  type ReadOptions,
  type RestoreOptions,
  type Revision,
  silentLogger,
  silentMetrics,
  type SpaceStatus,
  type TransactionResult,
  type WaitOptions,
  type WatchBatch,
} from "@revoada/fabric";
import { pacedChunks, refuseUnknown, refuseUnknownToLayer } from "@revoada/utils";
import { CompactionPacer, sweepBytes, sweepRecords } from "./compaction-pacer.ts";
import { checkTransaction, writes } from "./core/check-transaction.ts";
import { encodeCommand, usesLeases, type CatalogCommand } from "./core/command.ts";
import { conditionalPutOf } from "./core/conditional-put.ts";
import { evaluate } from "./core/evaluate.ts";
import { fingerprintOf } from "./core/fingerprint.ts";
import { catalogLimits, keyFault, rangeFault } from "./core/limits.ts";
import { HintReader } from "./core/put-hints.ts";
import { effectiveRevision, peekValue, rangeSteps, readCurrent, readEntry } from "./core/read.ts";
import { decodeOutcome, type CommandOutcome } from "./core/result.ts";
import {
  CatalogCompactedError,
  CatalogFutureRevisionError,
  CatalogInvalidResultError,
  CatalogNoSpaceError,
} from "./errors.ts";
import { GrowthGate } from "./growth-gate.ts";
import { HistorySizes } from "./history-sizes.ts";
import { inTurns } from "./in-turns.ts";
import { spanOf } from "./key-span.ts";
import { LastChanges } from "./last-changes.ts";
import { LocalLeases } from "./local-leases.ts";
import type { CatalogMachine } from "./machine.ts";
import { PrivateCount } from "./private-count.ts";
import { PutBatcher } from "./put-batcher.ts";
import { ReadPacer } from "./read-pacer.ts";
import { entryBytes } from "./recent-revisions.ts";
import { errorOf, unexpected } from "./refusal.ts";
import { type RestoreSkip, restoreSnapshot } from "./restore.ts";
import { type SnapshotHeader, writeSnapshot } from "./snapshot.ts";
import { LocalSpaces } from "./spaces/local-spaces.ts";
import { WatchHub, type WatchLimits } from "./watch-hub.ts";

/** Options of {@link catalog}. */
export interface CatalogOptions {
  /** The state machine that applies commands to `store`. */
  readonly machine: CatalogMachine;
  readonly store: MachineStore;
  /** Commits and applies a command, and returns the machine's result. Rejects like `Consensus.propose`. */
  readonly propose: (
    command: Uint8Array,
    options: ProposeOptions & {
      /** The feature that a replica must support to apply the command. */
      readonly needs?: "leases";
      /** True for a batch of puts, which older releases cannot apply. */
      readonly isBatch?: boolean;
      /** True for a command that stores fingerprints, which older releases cannot apply. */
      readonly isFingerprinted?: boolean;
      /** True for a batch with hints, which older releases cannot apply. It must be applied with `trustsHints`. */
      readonly isHinted?: boolean;
      /** True for a command of a key space, which older releases cannot apply. */
      readonly isForSpace?: boolean;
      /** True if it also needs a release that stores key spaces in trees of their own. */
      readonly isForSpaceTrees?: boolean;
      /** True for the commit of a restore that skips revisions by the clock, which older releases cannot apply. */
      readonly isTimedRestore?: boolean;
    },
  ) => Promise<Uint8Array>;
  /**
   * Lets conditional puts with a `brief` result share one command. Older releases do not know that command, so this must return false while any
   * replica may run one. Default: each put is a command of its own.
   */
  readonly mayBatch?: () => boolean;
  /**
   * Lets puts store a fingerprint of their value, so that `revisionIfDifferent` need not read it. Like `mayBatch`, this must return false while any
   * replica may run an older release. Default: no fingerprints.
   */
  readonly mayFingerprint?: () => boolean;
  /**
   * Lets a batch carry the records that its puts replace, so that replicas need not read them. Like `mayBatch`, this must return false while any
   * replica may run an older release. Default: no hints.
   */
  readonly mayHint?: () => boolean;
  /** Allows the first write to a key space. Like `mayBatch`, this must return false while any replica may run an older release. Default: refused. */
  readonly mayUseSpaces?: () => boolean;
  /**
   * Moves key spaces into trees of their own, for good. Like `mayBatch`, this must return false while any replica may run an older release. Default:
   * they keep the limits of `firstSpaceRules`, and share the catalog's history.
   */
  readonly mayUseSpaceTrees?: () => boolean;
  /**
   * Lets a restore skip all revisions that the snapshot's cluster may have used. Like `mayBatch`, this must return false while any replica may run an
   * older release. Default: the catalog's revision rises by one, and that of each key space by a billion.
   */
  readonly mayTimeRestores?: () => boolean;
  /** Called for each write. Default: there is always room. */
  readonly diskRoom?: () => DiskRoom;
  /** What a value counts towards the bound of history, if it may refer to bytes elsewhere. Default: its length. */
  readonly valueBytes?: (value: Uint8Array) => number;
  /** The position of the log, which key spaces report. */
  readonly logStatus?: () => SpaceStatus["log"];
  /** Resolves once the store has every write that was acknowledged before the call. */
  readonly readBarrier: (options: { readonly signal?: AbortSignal }) => Promise<unknown>;
  readonly clock: Clock;
  /** Tells which node expires leases. Without it, leases, fences and key spaces are unsupported. */
  readonly leadership?: Leadership;
  /** Milliseconds since this replica was last known to be current. Default: 0. */
  readonly ageMs?: () => number;
  /** Recorded in snapshot headers. */
  readonly clusterId?: ClusterId;
  readonly watch?: WatchLimits;
  /** Largest snapshot that `restore` accepts. Default: 512 MiB if it must be held in memory, otherwise what the store can spool. */
  readonly maxSnapshotBytes?: number;
  readonly logger?: Logger;
  readonly metrics?: Metrics;
}

/** The catalog API of one replica. */
export interface CatalogFront extends Catalog, Disposable {
  /** Stops all watches and lease timers. The store stays open. */
  close(): void;
  /**
   * Handles a request that another replica sent with `Leadership.ask`. Rejects with `CATALOG_LEASES_UNSUPPORTED`
   * without leases.
   */
  answerLease(request: Uint8Array, options?: WaitOptions): Promise<Uint8Array>;
}

/**
 * Creates the catalog API of one replica. It reads from the local store, writes through the log.
 *
 * @example
 * ```ts
 * const machine = catalogMachine();
 * const front = catalog({ machine, store, propose, readBarrier, clock });
 * ```
 */
export function catalog(options: CatalogOptions): CatalogFront {
  refuseUnknownToLayer("catalog", options, [
    "machine",
    "store",
    "propose",
    "mayBatch",
    "mayFingerprint",
    "mayHint",
    "mayUseSpaces",
    "mayUseSpaceTrees",
    "mayTimeRestores",
    "diskRoom",
    "valueBytes",
    "logStatus",
    "readBarrier",
    "clock",
    "leadership",
    "ageMs",
    "clusterId",
    "watch",
    "maxSnapshotBytes",
    "logger",
    "metrics",
  ]);
  refuseUnknown("watch", options.watch ?? {}, ["recentRevisions", "recentBytes", "lagRevisions", "progressIntervalMs"]);
  return new LocalFront(options);
}

const ampleRoom: DiskRoom = { level: "ok", reserveBytes: 0, burstBytes: Number.POSITIVE_INFINITY };

function signalOf(signal: AbortSignal | undefined): { readonly signal?: AbortSignal } {
  return signal === undefined ? {} : { signal };
}

function checkKey(key: Uint8Array): void {
  const fault = keyFault(key);
  if (fault !== undefined)
    throw new InvalidValueError("key", key, `1 to ${catalogLimits.keyBytes} bytes, zero bytes counting twice`);
}

function checkRange(start: Uint8Array, end: Uint8Array | undefined): void {
  if (rangeFault(start, end) !== undefined)
    throw new InvalidValueError("range", start, "bounds of at most 1,024 bytes");
}

function checkCounter(name: string, value: number | undefined): void {
  if (value === undefined || (Number.isSafeInteger(value) && value >= 0)) return;
  throw new InvalidValueError(name, value, "an integer from 0 to 2^53 - 1");
}

class LocalFront implements CatalogFront {
  readonly leases: Leases;
  readonly #localLeases: LocalLeases | undefined;
  readonly #spaces: LocalSpaces | undefined;
  readonly #options: CatalogOptions;
  readonly #store: MachineStore;
  readonly #hub: WatchHub;
  readonly #logger: Logger;
  readonly #metrics: Metrics;
  readonly #unsubscribe: () => void;
  readonly #lastChanges: LastChanges;
  readonly #privateCount: PrivateCount;
  readonly #batcher: PutBatcher | undefined;
  readonly #readPacer: ReadPacer;
  readonly #pacer: CompactionPacer;
  readonly #room: () => DiskRoom;
  readonly #gate: GrowthGate;
  readonly #sizes: HistorySizes;
  /** The newest revision at the last call of `trimHistory`. */
  #trimmedAt = 0;

  constructor(options: CatalogOptions) {
    this.#options = options;
    this.#store = options.store;
    this.#logger = options.logger ?? silentLogger;
    this.#metrics = options.metrics ?? silentMetrics;
    this.#readPacer = new ReadPacer(options.clock);
    this.#hub = new WatchHub({
      pacer: this.#readPacer,
      store: options.store,
      clock: options.clock,
      metrics: this.#metrics,
      limits: options.watch,
    });
    this.#lastChanges = new LastChanges(this.#hub.state.revision);
    this.#privateCount = new PrivateCount(options.store, options.clock);
    this.#pacer = new CompactionPacer(options.clock);
    this.#room = options.diskRoom ?? (() => ampleRoom);
    this.#gate = new GrowthGate({ ...options, room: this.#room, state: () => this.#hub.state, metrics: this.#metrics });
    this.#sizes = new HistorySizes(options.store, this.#hub.state.revision, options.valueBytes);
    this.#unsubscribe = options.machine.subscribe({
      committed: (revisions = [], spaces = []) => {
        const before = this.#hub.state.revision;
        this.#pacer.committed(revisions);
        const span = spanOf(revisions);
        if (span !== undefined) this.#lastChanges.addAll(revisions, span);
        this.#privateCount.committed(revisions, span);
        this.#hub.committed(revisions, span);
        this.#sizes.committed(revisions, this.#hub.state);
        // A restore or a recovery replaces history.
        if (this.#hub.state.floor > before) this.#replaced();
        else this.#spaces?.committed(spaces);
      },
      restored: () => {
        this.#hub.restored();
        this.#replaced();
      },
    });
    this.#batcher = this.#createBatcher();
    [this.#localLeases, this.#spaces] = this.#createLeasesAndSpaces();
    this.leases = this.#localLeases ?? noLeases;
  }

  #replaced(): void {
    this.#lastChanges.reset(this.#hub.state.revision);
    this.#privateCount.reset();
    this.#sizes.reset(this.#hub.state.revision);
    this.#spaces?.replaced();
  }

  #createBatcher(): PutBatcher | undefined {
    const { mayBatch, mayHint, clock } = this.#options;
    if (mayBatch === undefined) return undefined;
    return new PutBatcher({
      clock,
      isEnabled: mayBatch,
      hintReader: () => (mayHint?.() === true ? new HintReader(this.#store) : undefined),
      propose: async (puts, hints, options) => {
        const answer = await (hints === undefined
          ? this.#submit({ type: "puts", puts }, options)
          : this.#submit({ type: "puts", puts, hints }, { ...options, isHinted: true }));
        const outcome = this.#outcomeOf("txn", answer, puts.length);
        if (outcome.type !== "puts" || outcome.succeeded.length !== puts.length) throw unexpected(outcome);
        return outcome;
      },
    });
  }

  #createLeasesAndSpaces(): readonly [LocalLeases?, LocalSpaces?] {
    const { leadership, machine, store, clock, readBarrier, mayUseSpaces, logStatus } = this.#options;
    if (leadership === undefined) return [];
    const shared = {
      ...{ store, clock, leadership, logger: this.#logger, metrics: this.#metrics },
      propose: (command: CatalogCommand, options: WaitOptions) => this.#propose(command, options),
      readBarrier: ({ signal }: WaitOptions) => readBarrier(signalOf(signal)),
    };
    const leases = new LocalLeases({ ...shared, machine, countInSpace: (...input) => spaces.count(...input) });
    const spaces: LocalSpaces = new LocalSpaces({
      ...shared,
      pacer: this.#readPacer,
      state: () => this.#hub.state,
      isSupported: () => mayUseSpaces?.() === true,
      areTreesSupported: () => this.#options.mayUseSpaceTrees?.() === true,
      spareBytes: () => this.#room().burstBytes,
      isDiskFull: () => this.#room().level === "full",
      log: () => logStatus?.(),
      countAtLeader: (...input) => leases.count(...input),
    });
    return [leases, spaces];
  }

  readonly askSpace: Catalog["askSpace"] = (owner, request, options) =>
    this.#gate.spaceRequest(
      request,
      () => this.#spaces?.ask(owner, request, options) ?? Promise.reject(new LeasesUnsupportedError()),
    );

  async answerLease(request: Uint8Array, options: LeaseOptions = {}): Promise<Uint8Array> {
    if (this.#localLeases === undefined) throw new LeasesUnsupportedError();
    return this.#localLeases.answer(request, options);
  }

  revision(): Revision {
    return this.#hub.state.revision as Revision;
  }

  compactedRevision(): Revision {
    return this.#hub.state.floor as Revision;
  }

  async get(key: Uint8Array, options: ReadOptions = {}): Promise<CatalogEntry | undefined> {
    checkKey(key);
    const barrier = this.#barrier(options);
    if (barrier !== undefined) await barrier;
    return readEntry(this.#store, this.#hub.state, key);
  }

  revisionIfDifferent(key: Uint8Array, value: Uint8Array): Revision | undefined {
    checkKey(key);
    const { state } = this.#hub;
    const record = readCurrent(this.#store, state, key);
    if (record === undefined) return 0 as Revision;
    const { lease, fingerprint } = record;
    const mayBeSame = lease === undefined && (fingerprint === undefined || fingerprint === fingerprintOf(value));
    const stored = mayBeSame ? peekValue(this.#store, state, key, record) : undefined;
    const isSame = stored?.length === value.length && Buffer.compare(stored, value) === 0;
    return isSame ? undefined : effectiveRevision(state, record.modRevision);
  }

  async range(request: RangeRequest, options: ReadOptions = {}): Promise<RangeResult> {
    checkRange(request.start, request.end);
    checkCounter("limit", request.limit);
    checkCounter("maxBytes", request.maxBytes);
    checkCounter("revision", request.revision);
    await this.#barrier(options);
    const result = await this.#readRange(request, options);
    // Lookups do not wait behind lists.
    if (request.end === undefined || request.limit === 1) return result;
    await this.#readPacer.admit(
      result.entries.reduce((sum, { key, value }) => sum + key.length + value.length + entryBytes, 0),
    );
    return result;
  }

  async #readRange(request: RangeRequest, options: ReadOptions): Promise<RangeResult> {
    const view = this.#store.view();
    try {
      const state = this.#hub.state;
      const revision = request.revision ?? state.revision;
      if (revision > state.revision) throw new CatalogFutureRevisionError(revision, state.revision);
      if (revision < state.floor) throw new CatalogCompactedError(revision, state.floor);
      const lastChange = this.#lastChanges.within(request.start, request.end);
      const changedRevision = Math.min(lastChange, revision);
      // The newest revision is cheaper to read, and the same if the range has not changed since.
      const query = { ...request, revision: lastChange <= revision ? state.revision : revision };
      const reading = await inTurns(rangeSteps(view, state, query), this.#options.clock, options.signal);
      return {
        revision: revision as Revision,
        ...reading,
        changedRevision: changedRevision as Revision,
        ageMs: options.consistency === "stale" ? (this.#options.ageMs?.() ?? 0) : 0,
      };
    } finally {
      view.dispose();
    }
  }

  txn(transaction: CatalogTransaction, options: ProposeOptions = {}): Promise<TransactionResult> {
    return this.#gate.transaction(transaction, () => this.#write(transaction, options));
  }

  #write(transaction: CatalogTransaction, options: ProposeOptions): Promise<TransactionResult> {
    const put = options.brief === true && this.#batcher?.accepts() === true ? conditionalPutOf(transaction) : undefined;
    return put === undefined ? this.#transact(transaction, options) : (this.#batcher as PutBatcher).add(put, options);
  }

  async #transact(transaction: CatalogTransaction, options: ProposeOptions): Promise<TransactionResult> {
    const fault = checkTransaction(transaction);
    if (fault !== undefined) throw errorOf(fault);
    if (!this.leases.supported && usesLeases({ type: "txn", transaction })) throw new LeasesUnsupportedError();
    if (!writes(transaction)) return this.#read(transaction, options.signal);
    const outcome = await this.#propose({ type: "txn", transaction }, options);
    if (outcome.type !== "txn") throw unexpected(outcome);
    if (options.brief !== true) return outcome.result;
    // Another command of the same batch may have asked for full results.
    const results = outcome.result.results.map((one) => (one.type === "put" ? { type: one.type } : one));
    return { ...outcome.result, results };
  }

  watch(request: Parameters<Catalog["watch"]>[0]): AsyncIterable<WatchBatch> {
    checkRange(request.start, request.end);
    checkCounter("fromRevision", request.fromRevision);
    const range = {
      start: request.start,
      end: request.end,
      within: request.within,
      matchesKey: request.matchesKey,
      matchesByPrefix: request.matchesByPrefix,
      matchesEvent: request.matchesEvent,
      progressMs: request.progressMs,
      ignores: request.ignores,
      resetEntries: request.resetEntries,
      previous: request.previous,
    };
    // The start revision is fixed at the call, not at the first iteration.
    const from = request.fromRevision ?? this.#hub.state.revision + 1;
    return { [Symbol.asyncIterator]: () => this.#hub.watch(range, from, request.signal) };
  }

  async compact(
    revision: Revision,
    options: { readonly signal?: AbortSignal; readonly fence?: Fence } = {},
  ): Promise<void> {
    checkCounter("revision", revision);
    const fence = options.fence === undefined ? {} : { fence: parseFence(options.fence) };
    if (!this.leases.supported && options.fence !== undefined) throw new LeasesUnsupportedError();
    await this.#pacer.run(async () => {
      options.signal?.throwIfAborted();
      const outcome = await this.#propose(
        { type: "compact", revision, sweep: Math.min(sweepRecords, this.#sizes.recordsIn(sweepBytes)), ...fence },
        signalOf(options.signal),
      );
      if (outcome.type !== "compacted") throw unexpected(outcome);
      return outcome.done;
    });
  }

  async trimHistory(maxBytes: number, options: Parameters<Catalog["compact"]>[1] = {}): Promise<void> {
    checkCounter("maxBytes", maxBytes);
    const { state } = this.#hub;
    const { level, reserveBytes } = this.#room();
    const limitBytes = level === "ok" ? maxBytes : Math.min(maxBytes, reserveBytes / 4);
    this.#sizes.measure(state);
    // A quarter goes at once, so that not every call compacts.
    const bySize = this.#sizes.floorFor(limitBytes) === 0 ? 0 : this.#sizes.floorFor(0.75 * limitBytes);
    // A deletion is a small change that may free much. Watchers have had the time since the last call to read it.
    const floor = Math.min(state.revision, Math.max(bySize, level === "full" ? this.#trimmedAt : 0));
    this.#trimmedAt = state.revision;
    const isUnfinished = level !== "ok" && state.swept < state.floor;
    if (floor > state.floor || isUnfinished) await this.compact(floor as Revision, options);
    if (level !== "ok")
      await this.#spaces?.dropHistory(signalOf(options.signal), level === "low" ? reserveBytes : undefined);
  }

  counts(): ReturnType<Catalog["counts"]> {
    const { keys, revision, floor } = this.#hub.state;
    const history = floor === 0 ? revision : revision - floor + 1;
    return { keys, privateKeys: this.#privateCount.read(), watchers: this.#hub.count, history };
  }

  async *snapshot(options: { readonly signal?: AbortSignal } = {}): AsyncGenerator<Uint8Array, void, undefined> {
    await this.#barrier(options);
    const view = this.#store.view();
    try {
      const { clock, clusterId } = this.#options;
      for await (const chunk of pacedChunks(writeSnapshot(view, clusterId), clock)) {
        options.signal?.throwIfAborted();
        yield chunk;
      }
    } finally {
      view.dispose();
    }
  }

  async restore(chunks: AsyncIterable<Uint8Array>, options: RestoreOptions = {}): Promise<Revision> {
    if (this.#room().level === "full") throw new CatalogNoSpaceError();
    const { store, clock, maxSnapshotBytes: maxBytes } = this.#options;
    const propose = (command: CatalogCommand): Promise<CommandOutcome> =>
      this.#propose(command, signalOf(options.signal));
    const enableSpaces = (hasTrees: boolean): Promise<void> =>
      this.#spaces?.enable(hasTrees, signalOf(options.signal)) ?? Promise.reject(new LeasesUnsupportedError());
    const skipOf = (header: SnapshotHeader): RestoreSkip => this.#skipOf(header);
    const restored = await restoreSnapshot({ store, clock, maxBytes, propose, enableSpaces, skipOf }, chunks, options);
    this.#logger.info("the catalog was restored", { ...restored });
    return restored.revision as Revision;
  }

  #skipOf({ clusterId, revision }: SnapshotHeader): RestoreSkip {
    if (this.#options.mayTimeRestores?.() !== true) return {};
    const isOwn = clusterId === this.#options.clusterId && revision <= this.revision();
    const wallMs = Math.max(0, Math.floor(this.#options.clock.wallMs()));
    return { wallMs, foreignRevision: isOwn ? undefined : revision };
  }

  close(): void {
    this.#localLeases?.close();
    this.#spaces?.close();
    this.#unsubscribe();
    this.#privateCount.close();
    this.#hub.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** Evaluates a read-only transaction locally, without a log entry. */
  async #read(transaction: CatalogTransaction, signal: AbortSignal | undefined): Promise<TransactionResult> {
    await this.#barrier(signalOf(signal));
    const evaluation = evaluate(this.#store, this.#hub.state, transaction);
    if ("refusal" in evaluation) throw errorOf(evaluation.refusal);
    return { succeeded: evaluation.succeeded, revision: this.revision(), results: evaluation.results };
  }

  #barrier({ signal, consistency }: ReadOptions): Promise<unknown> | undefined {
    signal?.throwIfAborted();
    return consistency === "stale" ? undefined : this.#options.readBarrier(signalOf(signal));
  }

  async #propose(command: CatalogCommand, options: ProposeOptions): Promise<CommandOutcome> {
    // Commands enter the log in the order of the calls.
    this.#batcher?.flush();
    return this.#outcomeOf(command.type, await this.#submit(command, options));
  }

  /** Encodes a command, and tells the log what a replica must support to apply it. */
  #submit(command: CatalogCommand, options: Parameters<CatalogOptions["propose"]>[1]): Promise<Uint8Array> {
    const log = this.#options;
    if (command.type === "space")
      return log.propose(encodeCommand(command), {
        ...options,
        brief: true,
        isForSpace: true,
        isForSpaceTrees: command.allowsTrees === true,
      });
    if (command.type === "restore-commit" && command.wallMs !== undefined)
      return log.propose(encodeCommand(command), { ...options, isTimedRestore: true });
    if (usesLeases(command)) return log.propose(encodeCommand(command), { ...options, needs: "leases" });
    if (log.mayFingerprint?.() !== true) return log.propose(encodeCommand(command), options);
    return log.propose(encodeCommand({ ...command, isFingerprinted: true }), { ...options, isFingerprinted: true });
  }

  /** Throws the error of a refused command. The puts of a batch are counted as transactions. */
  #outcomeOf(type: CatalogCommand["type"], answer: Uint8Array, count = 1): CommandOutcome {
    const outcome = decodeOutcome(answer);
    if (outcome === undefined) throw new CatalogInvalidResultError(`malformed command result (${answer.length} bytes)`);
    const labels = { type, outcome: outcome.type === "puts" ? "txn" : outcome.type };
    this.#metrics.count("revoada_catalog_commands_total", count, labels);
    if (outcome.type === "refused") throw errorOf(outcome.refusal);
    return outcome;
  }
}

import type { CatalogEntry, CatalogEvent, Clock, Revision, WatchBatch } from "@revoada/fabric";
import { compareBytes, type IndexedRange } from "@revoada/utils";
import { boundsOf, inRange, type KeyRange } from "./core/bytes.ts";
import type { CatalogState } from "./core/records.ts";
import type { KeySpan } from "./key-span.ts";
import type { ReadPacer } from "./read-pacer.ts";
import { keyOf, type RevisionEvents } from "./recent-revisions.ts";

/** The result of a search for the next batch. */
export interface Scan {
  readonly batch?: WatchBatch | undefined;
  /** The revision at which to continue after `batch`. */
  readonly next: number;
  /** The batches that follow it, as far as they were read too. */
  readonly ahead?: WatchBatch[];
  /** How much history was read to find them. */
  readonly readBytes?: number;
}

export interface WatchSource {
  readonly clock: Clock;
  readonly pacer: ReadPacer;
  readonly state: CatalogState;
  readonly lagRevisions: number;
  readonly progressIntervalMs: number;
  scan(range: WatchedRange, from: number): Scan;
  /** False if no change of the range from this revision on was compacted. */
  hasLost(range: WatchedRange, from: number): boolean;
  entries(range: KeyRange): Promise<readonly CatalogEntry[]>;
}

type Bounds = ReturnType<typeof boundsOf>;

export interface WatchedRange extends KeyRange {
  readonly within?: readonly Bounds[] | undefined;
  readonly matchesKey?: ((key: Uint8Array) => boolean) | undefined;
  readonly matchesByPrefix?: boolean | undefined;
  readonly matchesEvent?: ((event: CatalogEvent) => boolean) | undefined;
  readonly progressMs?: number | undefined;
  readonly ignores?: ((entry: CatalogEntry) => boolean) | undefined;
  readonly resetEntries?: boolean | undefined;
  readonly previous?: boolean | undefined;
}

export function isWatched(key: Uint8Array, range: WatchedRange): boolean {
  // Asked first, because it can reject a key without comparing a long common prefix.
  if (range.matchesKey?.(key) === false) return false;
  return inRange(key, range) && range.within?.some((part) => inRange(key, part)) !== false;
}

/** True if some key that begins with `prefix` may be watched. */
export function watchesUnder(prefix: Uint8Array, range: WatchedRange): boolean {
  const { start, end } = boundsOf(range);
  if (compareBytes(prefix, end) >= 0 || compareBytes(prefix, start.subarray(0, prefix.length)) < 0) return false;
  return range.matchesByPrefix !== true || range.matchesKey?.(prefix) !== false;
}

/** The first revision with a change that is watched and not ignored. */
function firstWanted(revisions: readonly RevisionEvents[], range: WatchedRange): number | undefined {
  for (const { revision, events } of revisions) {
    for (const event of events) {
      if (!isWatched(keyOf(event), range)) continue;
      if (event.type === "delete" || range.ignores?.(event.entry) !== true) return revision;
    }
  }
  return undefined;
}

/** The least time between two notifications of skipped changes, by default. */
const skippedProgressMs = 50;

type Step = IteratorResult<WatchBatch, undefined>;
const ended: Step = { done: true, value: undefined };

/**
 * A watch: a cursor in history, with a small read-ahead.
 *
 * Batches are built on demand. A synced watcher that falls too far behind gets a reset.
 */
export class Watcher implements AsyncIterator<WatchBatch, undefined> {
  readonly #source: WatchSource;
  readonly #range: WatchedRange;
  readonly #parts: readonly Bounds[];
  /** The same for watchers of the same keys. Undefined if a function has a say in what is watched. */
  readonly #interest: string | undefined;
  /** True if it reports skipped changes sooner than the hub's interval would. */
  readonly #reportsSkipped: boolean;
  readonly #signal: AbortSignal;
  readonly #onEnd: () => void;
  /** The next revision to look at. */
  #next: number;
  #ahead: WatchBatch[] | undefined;
  /** History that was read and not yet reported to the pacer. */
  #readBytes = 0;
  /** The last revision that the consumer was informed of. */
  #delivered: number;
  /** True once it has caught up. The lag limit applies from then on. */
  #live = false;
  #replaced = false;
  #progressDue = false;
  /** Set during the pause after a notification of skipped changes. */
  #cancelPause: (() => void) | undefined;
  #ended = false;
  /** Wakes the call that waits. */
  #wake: (() => void) | undefined;
  /** The last call of `next`, until it resolves. Calls run in order. */
  #pending: Promise<Step> | undefined;
  readonly #onAbort = (): void => this.#end();

  constructor(source: WatchSource, range: WatchedRange, fromRevision: number, signal: AbortSignal, onEnd: () => void) {
    this.#source = source;
    this.#range = range;
    this.#parts = range.within ?? [boundsOf(range)];
    const bounds = [boundsOf(range), ...this.#parts].map(({ start, end }) => `${start.join()}-${end.join()}`);
    this.#interest = (range.matchesKey ?? range.ignores) === undefined ? bounds.join(" ") : undefined;
    const { within, matchesEvent, progressMs = skippedProgressMs } = range;
    this.#reportsSkipped = (within ?? matchesEvent) !== undefined && progressMs < source.progressIntervalMs;
    this.#next = fromRevision;
    this.#delivered = fromRevision - 1;
    this.#signal = signal;
    this.#onEnd = onEnd;
    if (signal.aborted) this.#ended = true;
    else signal.addEventListener("abort", this.#onAbort, { once: true });
  }

  get needsPrevious(): boolean {
    return this.#range.previous !== false;
  }

  /** The keys whose changes it needs. */
  get parts(): readonly IndexedRange[] {
    return this.#parts.map(({ start, end }) => ({ key: start, end }));
  }

  /** True if it waits with all changes delivered, and need not be told of commits outside its parts. */
  get mayRest(): boolean {
    return this.#wake !== undefined && this.#next > this.#source.state.revision && !this.#reportsSkipped;
  }

  /** Ends a rest, during which nothing up to `revision` concerned it. */
  skipThrough(revision: number): void {
    this.#next = Math.max(this.#next, revision + 1);
  }

  /** True if it is to be told of progress at the hub's nth interval. */
  isProgressDue(interval: number): boolean {
    const { progressMs = 0 } = this.#range;
    return interval % Math.max(1, Math.floor(progressMs / this.#source.progressIntervalMs)) === 0;
  }

  async next(): Promise<Step> {
    if (this.#pending === undefined && !this.#ended && this.#resetReason() === undefined) {
      const batch = this.#takeOrEnd();
      if (batch !== undefined) return { done: false, value: batch };
    }
    const run = (): Promise<Step> => this.#step();
    const step = this.#pending?.then(run, run) ?? run();
    this.#pending = step;
    try {
      return await step;
    } finally {
      if (this.#pending === step) this.#pending = undefined;
    }
  }

  /**
   * If it is up to date, skips the new revisions that are outside its range or ignored. Returns the next revision it needs. All nodes watch the same
   * few ranges, so the watchers of one commit share their answers in `known`.
   */
  skipUnrelated(revisions: readonly RevisionEvents[], { first, last }: KeySpan, known: Map<string, number>): number {
    if (this.#next !== revisions[0]?.revision) return this.#next;
    const shared = this.#interest === undefined ? undefined : known.get(this.#interest);
    if (shared !== undefined) return (this.#next = shared);
    const afterAll = this.#source.state.revision + 1;
    if (this.#parts.every(({ start, end }) => compareBytes(last, start) < 0 || compareBytes(first, end) >= 0))
      this.#next = afterAll;
    else if (this.#wake !== undefined) this.#next = firstWanted(revisions, this.#range) ?? afterAll;
    else return this.#next;
    if (this.#interest !== undefined) known.set(this.#interest, this.#next);
    return this.#next;
  }

  async return(): Promise<Step> {
    this.#end();
    return ended;
  }

  /** After a commit, wakes a waiting consumer if its range changed, and otherwise advances the cursor. */
  advance(): void {
    if (this.#wake === undefined) return;
    // The batch is scanned again on delivery, which is cheap because it is cached.
    if (this.#resetReason() !== undefined) this.#wake();
    else if (this.#next <= this.#source.state.revision) {
      const { batch, next } = this.#source.scan(this.#range, this.#next);
      if (batch !== undefined || next <= this.#source.state.revision) this.#wake();
      else this.#next = next;
    }
    this.#reportSkipped();
  }

  /** The state was replaced by one that is older than what this consumer has seen. */
  replaced(): void {
    this.#ahead = undefined;
    if (this.#next > this.#source.state.revision + 1) this.#replaced = true;
  }

  /** Sends a waiting consumer a progress notification. Returns false if there is no progress. */
  requestProgress(): boolean {
    if (this.#wake === undefined || this.#next - 1 <= this.#delivered) return false;
    this.#progressDue = true;
    this.#wake();
    return true;
  }

  #reportSkipped(): void {
    const { progressMs = skippedProgressMs } = this.#range;
    if (!this.#reportsSkipped || this.#cancelPause !== undefined || !this.requestProgress()) return;
    this.#cancelPause = this.#source.clock.schedule(progressMs, () => {
      this.#cancelPause = undefined;
      this.#reportSkipped();
    });
  }

  async #step(): Promise<Step> {
    try {
      while (!this.#ended) {
        const reason = this.#resetReason();
        const batch = reason === undefined ? this.#take() : await this.#reset(reason);
        if (batch !== undefined) return { done: false, value: batch };
        if (this.#readBytes > 0) {
          await this.#source.pacer.admit(this.#readBytes);
          this.#readBytes = 0;
        } else if (this.#next <= this.#source.state.revision) await this.#turn();
        else await this.#wait();
      }
      return ended;
    } catch (error) {
      this.#end();
      throw error;
    }
  }

  #takeOrEnd(): WatchBatch | undefined {
    try {
      return this.#take();
    } catch (error) {
      this.#end();
      throw error;
    }
  }

  #scan(): Scan {
    const batch = this.#ahead?.shift();
    if (batch !== undefined) return { batch, next: batch.revision + 1 };
    if (this.#readBytes > 0) return { next: this.#next };
    const scan = this.#source.scan(this.#range, this.#next);
    this.#ahead = scan.ahead;
    this.#readBytes = scan.readBytes ?? 0;
    return scan;
  }

  #take(): WatchBatch | undefined {
    const { batch, next } = this.#scan();
    // A start in the future is waited for.
    this.#next = Math.max(this.#next, next);
    if (next > this.#source.state.revision) this.#live = true;
    if (batch !== undefined) {
      this.#delivered = this.#next - 1;
      return batch;
    }
    if (!this.#progressDue) return undefined;
    this.#progressDue = false;
    if (this.#next - 1 <= this.#delivered || this.#next - 1 > this.#source.state.revision) return undefined;
    this.#delivered = this.#next - 1;
    return { type: "progress", revision: this.#delivered as Revision };
  }

  #resetReason(): Extract<WatchBatch, { type: "reset" }>["reason"] | undefined {
    const { base, floor, revision } = this.#source.state;
    if (this.#replaced) return "restored";
    // A restore has no events, so it is delivered as a reset.
    if (base > 0 && this.#next <= base) return "restored";
    if (this.#next < floor) {
      if (this.#source.hasLost(this.#range, this.#next)) return "compacted";
      this.#next = floor;
    }
    return this.#live && revision - this.#next >= this.#source.lagRevisions ? "overflow" : undefined;
  }

  async #reset(reason: Extract<WatchBatch, { type: "reset" }>["reason"]): Promise<WatchBatch | undefined> {
    const revision = this.#source.state.revision as Revision;
    this.#ahead = undefined;
    this.#replaced = false;
    this.#progressDue = false;
    this.#next = revision + 1;
    this.#delivered = revision;
    this.#live = true;
    const entries = this.#range.resetEntries === false ? [] : await this.#source.entries(this.#range);
    return this.#ended ? undefined : { type: "reset", revision, reason, entries };
  }

  #wait(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = () => {
        this.#wake = undefined;
        resolve();
      };
      this.#reportSkipped();
    });
  }

  #turn(): Promise<void> {
    return new Promise((resolve) => this.#source.clock.nextTurn(resolve));
  }

  #end(): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#signal.removeEventListener("abort", this.#onAbort);
    this.#cancelPause?.();
    this.#wake?.();
    this.#onEnd();
  }
}

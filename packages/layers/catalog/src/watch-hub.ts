import type { CatalogEntry, CatalogEvent, Clock, MachineStore, Metrics, Revision, WatchBatch } from "@revoada/fabric";
import { copyBytes, type IndexedRange, RangeIndex } from "@revoada/utils";
import type { KeyRange } from "./core/bytes.ts";
import { mayHaveCompacted } from "./core/compacted-changes.ts";
import { catalogLimits } from "./core/limits.ts";
import { rangeSteps, readHistory, readPrevious, readState, type HistoryItem } from "./core/read.ts";
import type { CatalogState } from "./core/records.ts";
import { inTurns } from "./in-turns.ts";
import type { KeySpan } from "./key-span.ts";
import type { ReadPacer } from "./read-pacer.ts";
import { keyOf, RecentRevisions, type RevisionEvents, sizeOf } from "./recent-revisions.ts";
import { isWatched, type Scan, type WatchedRange, Watcher, watchesUnder, type WatchSource } from "./watcher.ts";

/** Limits of watches. Slow watchers read from the store, so they hold little memory. */
export interface WatchLimits {
  /** Revisions cached for all watchers together. While hundreds lag, the cache is up to 16 times as large. Default: 1,024. */
  readonly recentRevisions?: number;
  /** Size of that cache. Default: 8 MiB. */
  readonly recentBytes?: number;
  /** Revisions that a synced watcher may fall behind before it gets a reset. Default: 65,536. */
  readonly lagRevisions?: number;
  /** Interval of progress notifications. Default: 5,000 ms. */
  readonly progressIntervalMs?: number;
}

export interface WatchHubOptions {
  readonly store: MachineStore;
  readonly clock: Clock;
  readonly pacer: ReadPacer;
  readonly metrics: Metrics;
  readonly limits?: WatchLimits | undefined;
}

type EventBatch = Extract<WatchBatch, { type: "events" }>;

/** Records and bytes of one scan. */
const scanRecords = 4_096;
const scanBytes = 262_144;
/** Opening a cursor costs more than a write. So that a watcher can catch up, a scan reads this far beyond its first match. */
const aheadBytes = 32_768;

/** Serves watchers: recent revisions from memory, older ones from the store. */
export class WatchHub implements WatchSource {
  readonly clock: Clock;
  readonly pacer: ReadPacer;
  readonly lagRevisions: number;
  readonly progressIntervalMs: number;
  readonly #store: MachineStore;
  readonly #metrics: Metrics;
  readonly #recent: RecentRevisions;
  readonly #watchers = new Set<Watcher>();
  /** The watchers that see every commit. The others rest until one changes their keys, so their positions are out of date. */
  readonly #awake = new Set<Watcher>();
  readonly #byRange = new RangeIndex<Watcher>();
  #state: CatalogState;
  #cancelProgress: (() => void) | undefined;

  constructor(options: WatchHubOptions) {
    const {
      recentRevisions = 1_024,
      recentBytes = 8_388_608,
      lagRevisions = 65_536,
      progressIntervalMs = 5_000,
    } = options.limits ?? {};
    this.#store = options.store;
    this.clock = options.clock;
    this.pacer = options.pacer;
    this.#metrics = options.metrics;
    this.lagRevisions = lagRevisions;
    this.progressIntervalMs = progressIntervalMs;
    this.#recent = new RecentRevisions({ count: recentRevisions, bytes: recentBytes });
    this.#state = readState(options.store);
  }

  get state(): CatalogState {
    return this.#state;
  }

  get count(): number {
    return this.#watchers.size;
  }

  /** Caches the committed revisions and wakes the affected watchers. */
  committed(revisions: readonly RevisionEvents[], span: KeySpan | undefined): void {
    const before = this.#state;
    this.#state = readState(this.#store);
    for (const watcher of this.#affected(before, revisions)) this.#rouse(watcher, before.revision);
    if (before.base !== this.#state.base || this.#state.revision < before.revision) this.#recent.clear();
    else if (this.#watchers.size > 0 && span !== undefined) this.#retain(revisions, span);
    for (const watcher of this.#awake) {
      watcher.advance();
      if (watcher.mayRest) this.#awake.delete(watcher);
    }
  }

  /** Includes every resting watcher that a commit concerns. */
  #affected(before: CatalogState, revisions: readonly RevisionEvents[]): Iterable<Watcher> {
    if (this.#awake.size === this.#watchers.size) return [];
    const { base, revision } = this.#state;
    const isExplained = base === before.base && revision === before.revision + revisions.length;
    return isExplained ? this.#byRange.overlapping(changedKeys(revisions)) : this.#watchers;
  }

  #rouse(watcher: Watcher, unaffectedRevision: number): void {
    if (this.#awake.has(watcher)) return;
    watcher.skipThrough(unaffectedRevision);
    this.#awake.add(watcher);
  }

  /** The store was replaced, possibly with an older revision. */
  restored(): void {
    const before = this.#state;
    this.#state = readState(this.#store);
    this.#recent.clear();
    const turnedBack = this.#state.revision < before.revision;
    for (const watcher of this.#watchers) {
      this.#rouse(watcher, before.revision);
      if (turnedBack) watcher.replaced();
      watcher.advance();
    }
  }

  watch(
    range: WatchedRange,
    fromRevision: number | undefined,
    signal: AbortSignal,
  ): AsyncIterator<WatchBatch, undefined> {
    const watcher = new Watcher(this, range, fromRevision ?? this.#state.revision + 1, signal, () => {
      this.#watchers.delete(watcher);
      this.#awake.delete(watcher);
      for (const part of watcher.parts) this.#byRange.delete(part, watcher);
      this.#metrics.gauge("revoada_catalog_watchers", this.#watchers.size);
      if (this.#watchers.size === 0) this.#stopProgress();
    });
    if (signal.aborted) return watcher;
    this.#watchers.add(watcher);
    this.#awake.add(watcher);
    for (const part of watcher.parts) this.#byRange.add(part, watcher);
    this.#metrics.gauge("revoada_catalog_watchers", this.#watchers.size);
    if (this.#cancelProgress === undefined) this.#scheduleProgress();
    return watcher;
  }

  close(): void {
    this.#stopProgress();
    for (const watcher of [...this.#watchers]) void watcher.return();
  }

  /** Everything in a range as it is at the time of the call. */
  async entries(range: KeyRange): Promise<readonly CatalogEntry[]> {
    const view = this.#store.view();
    try {
      return (await inTurns(rangeSteps(view, this.#state, range), this.clock)).entries;
    } finally {
      view.dispose();
    }
  }

  hasLost(range: WatchedRange, from: number): boolean {
    return mayHaveCompacted(this.#store, this.#state, from, (prefix) => watchesUnder(prefix, range));
  }

  /** Finds the next batch of a range from a revision on, with bounded work. */
  scan(range: WatchedRange, from: number): Scan {
    const { revision } = this.#state;
    const isWanted = (event: CatalogEvent): boolean =>
      range.matchesEvent?.(event) !== false && isWatched(keyOf(event), range);
    let at = from;
    for (let looked = 0; at <= revision && looked < scanRecords; at++) {
      const held = this.#recent.at(at);
      if (held === undefined) return this.#scanHistory(range, at);
      looked += held.events.length;
      if (!held.events.some(isWanted)) continue;
      const events = held.events.every(isWanted) ? held.events : held.events.filter(isWanted);
      if (held.omitsPrevious === true && range.previous !== false) return this.#scanHistory(range, at);
      return { batch: { type: "events", revision: held.revision, events }, next: at + 1 };
    }
    return { next: at };
  }

  #scanHistory(range: WatchedRange, from: number): Scan {
    let looked = 0;
    let leftBytes = scanBytes;
    let skippedBytes = 0;
    let revision = from;
    let next = this.#state.revision + 1;
    const found: HistoryItem[] = [];
    const ahead: EventBatch[] = [];
    for (const item of readHistory(this.#store, this.#state, from)) {
      if (item.revision !== revision) {
        if (found.length > 0) {
          const batch = this.#batchOf(found.splice(0), range);
          ahead.push(batch);
          leftBytes = Math.min(leftBytes, aheadBytes) - bytesOf(batch);
        }
        ({ revision } = item);
        if (looked >= scanRecords || leftBytes <= 0) {
          next = revision;
          break;
        }
      }
      looked++;
      if (isWatched(keyOf(item.event), range)) found.push(item);
      else {
        leftBytes -= sizeOf(item.event);
        skippedBytes += sizeOf(item.event);
      }
    }
    if (found.length > 0) ahead.push(this.#batchOf(found, range));
    const readBytes = ahead.reduce((sum, one) => sum + bytesOf(one), skippedBytes);
    const [batch, ...rest] = ahead.filter(({ events }) =>
      events.some((event) => range.matchesEvent?.(event) !== false),
    );
    return batch === undefined ? { next, readBytes } : { batch, next: batch.revision + 1, ahead: rest, readBytes };
  }

  /** `items` belong to one revision. */
  #batchOf(items: readonly HistoryItem[], range: WatchedRange): EventBatch {
    const revision = items[0]?.revision as Revision;
    const replaced = items.map(({ link }) => link);
    return {
      type: "events",
      revision,
      events: this.#complete({ revision, events: items.map(({ event }) => event), replaced }, range.previous === false),
    };
  }

  /** Copies the events, so that they do not keep a log buffer alive, and adds previous values up to `previousBytes`. */
  #complete({ revision, events, replaced }: RevisionEvents, omitsPrevious: boolean): readonly CatalogEvent[] {
    let bytes = 0;
    return events.map((event, index) => {
      const key = copyBytes(keyOf(event));
      let previous = event.previous && { ...event.previous, key };
      if (!omitsPrevious && bytes <= catalogLimits.previousBytes && lacksPrevious(event))
        previous = readPrevious(this.#store, this.#state, key, revision, replaced?.[index]);
      bytes += previous?.value.length ?? 0;
      if (bytes > catalogLimits.previousBytes) previous = undefined;
      if (event.type === "delete") return { ...event, key, ...(previous && { previous }) };
      const entry = { ...event.entry, key, value: copyBytes(event.entry.value) };
      return previous === undefined ? { type: "put", entry } : { type: "put", entry, previous };
    });
  }

  /** Keeps the revisions that some watcher has yet to read. A watcher whose range is untouched skips the batch. */
  #retain(revisions: readonly RevisionEvents[], span: KeySpan): void {
    let oldest = Number.POSITIVE_INFINITY;
    let oldestWithPrevious = oldest;
    let lagging = 0;
    const known = new Map<string, number>();
    for (const watcher of this.#awake) {
      const next = watcher.skipUnrelated(revisions, span, known);
      if (next <= this.#state.revision) lagging += 1;
      oldest = Math.min(oldest, next);
      if (watcher.needsPrevious) oldestWithPrevious = Math.min(oldestWithPrevious, next);
    }
    this.#recent.dropBefore(oldest);
    for (const item of revisions) {
      if (item.revision < oldest) continue;
      const omitsPrevious = item.revision < oldestWithPrevious;
      this.#recent.push(
        { revision: item.revision, events: this.#complete(item, omitsPrevious), omitsPrevious },
        lagging,
      );
    }
  }

  #scheduleProgress(interval = 1): void {
    this.#cancelProgress = this.clock.schedule(this.progressIntervalMs, () => {
      for (const watcher of this.#watchers) {
        if (!watcher.isProgressDue(interval)) continue;
        this.#rouse(watcher, this.#state.revision);
        watcher.requestProgress();
      }
      this.#scheduleProgress(interval + 1);
    });
  }

  #stopProgress(): void {
    this.#cancelProgress?.();
    this.#cancelProgress = undefined;
  }
}

function changedKeys(revisions: readonly RevisionEvents[]): readonly IndexedRange[] {
  const keys: IndexedRange[] = [];
  for (const { events } of revisions) for (const event of events) keys.push({ key: keyOf(event) });
  return keys;
}

function bytesOf({ events }: EventBatch): number {
  return events.reduce((sum, event) => sum + sizeOf(event), 0);
}

function lacksPrevious(event: CatalogEvent): boolean {
  return event.previous === undefined && (event.type === "delete" || event.entry.version > 1);
}

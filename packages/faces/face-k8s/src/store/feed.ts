import {
  type Clock,
  FabricError,
  type ObjectCatalog,
  type ObjectChange,
  type ResourceSelector,
  type Revision,
} from "@revoada/fabric";
import { changedRef } from "@revoada/workload/controller";
import { positionOf } from "../api/resource-version.ts";
import { anyObject, type Scope, ScopeIndex } from "./scope-index.ts";

/** All changes in the reader's scope since the previous batch, up to `revision`, and possibly others. Empty for a progress notification. */
export interface FeedBatch {
  readonly revision: Revision;
  readonly changes: readonly ObjectChange[];
}

/** A watch cannot continue without losing events. The client must list again. */
export class FeedBehindError extends FabricError {
  constructor(revision: Revision) {
    super("K8S_WATCH_BEHIND", `the changes after revision ${revision} are no longer available`, { retryable: true });
  }
}

/** Orders the changes of one revision as their resource versions. */
function inOrder(changes: readonly ObjectChange[]): readonly ObjectChange[] {
  if (changes.length === 1) return changes;
  return changes
    .map((change) => ({ change, position: positionOf(changedRef(change)) }))
    .sort((one, other) => one.position - other.position)
    .map(({ change }) => change);
}

/** The batches that may wait for one reader. */
const maxPending = 256;
/** One batch in this interval goes to all readers, so that those without changes still advance and can send bookmarks. */
const broadcastMs = 20_000;

interface Reader {
  readonly scope: Scope;
  readonly pending: FeedBatch[];
  wake: (() => void) | undefined;
}

/**
 * Shares one catalog watch among all watchers of a kind, so that each change is decoded and encoded once.
 *
 * The shared watch runs at the pace of its fastest reader. A reader that starts in the past or falls behind reads from the catalog's history, and joins the shared watch when it has caught up.
 */
export class KindFeed {
  readonly #objects: ObjectCatalog;
  readonly #selector: ResourceSelector;
  readonly #clock: Clock;
  readonly #readers = new Set<Reader>();
  /** The readers without a scope: the face's own, which get all progress. */
  readonly #informers = new Set<Reader>();
  readonly #byScope = new ScopeIndex<Reader>();
  /** The readers that got a batch in this turn. */
  readonly #toWake = new Set<Reader>();
  /** The shared watch and the revision of its last change. It runs while it has readers. */
  #shared: { readonly stop: AbortController; revision: Revision } | undefined;
  #broadcastDueMs = 0;
  /** Resumes the shared watch if it waits for its readers. */
  #resume: (() => void) | undefined;

  constructor(objects: ObjectCatalog, selector: ResourceSelector, clock: Clock) {
    this.#clock = clock;
    this.#objects = objects;
    this.#selector = selector;
  }

  /** Yields the changes after a revision, in order, until `signal` aborts. Throws as `ObjectCatalog.watch` does. */
  async *follow(
    after: Revision,
    signal: AbortSignal,
    scope: Scope = anyObject,
  ): AsyncGenerator<FeedBatch, void, undefined> {
    for (let seen = after; !signal.aborted;) {
      if (this.#isCaughtUp(seen)) seen = yield* this.#readShared(seen, signal, scope);
      if (!signal.aborted) seen = yield* this.#readHistory(seen, signal, scope);
    }
  }

  #isCaughtUp(seen: Revision): boolean {
    return seen >= (this.#shared?.revision ?? 0);
  }

  async *#readHistory(after: Revision, signal: AbortSignal, { namespace }: Scope): AsyncGenerator<FeedBatch, Revision> {
    // Compacted changes of other namespaces must not end this watch.
    const selector = namespace === "" ? this.#selector : { ...this.#selector, namespace };
    for await (const batch of this.#objects.watch(selector, { fromRevision: (after + 1) as Revision, signal })) {
      if (batch.revision <= after) continue;
      yield { revision: batch.revision, changes: batch.type === "changes" ? inOrder(batch.changes) : [] };
      if (this.#isCaughtUp(batch.revision)) return batch.revision;
    }
    if (signal.aborted) return after;
    throw new FeedBehindError(after);
  }

  async *#readShared(after: Revision, signal: AbortSignal, scope: Scope): AsyncGenerator<FeedBatch, Revision> {
    const reader: Reader = { scope, pending: [], wake: undefined };
    const leave = (): void => this.#remove(reader);
    // A reader far ahead must not wait for the backlog of stalled ones.
    if (this.#shared !== undefined && after > this.#shared.revision + maxPending && this.#areAllBusy())
      for (const stalled of this.#readers) this.#remove(stalled);
    this.#readers.add(reader);
    this.#byScope.add(reader);
    if (scope === anyObject) this.#informers.add(reader);
    if (this.#shared === undefined) void this.#share(Math.min(after, this.#objects.revision()) as Revision);
    signal.addEventListener("abort", leave);
    let seen = after;
    try {
      while (this.#readers.has(reader)) {
        this.#resume?.();
        if (reader.pending.length === 0) await new Promise<void>((resolve) => (reader.wake = resolve));
        const batches = reader.pending.splice(0).filter(({ revision }) => revision > after);
        const last = batches.at(-1);
        if (last === undefined) continue;
        seen = last.revision;
        yield batches.length === 1 ? last : { revision: seen, changes: batches.flatMap(({ changes }) => changes) };
      }
      return seen;
    } finally {
      signal.removeEventListener("abort", leave);
      leave();
    }
  }

  async #share(after: Revision): Promise<void> {
    const shared = { stop: new AbortController(), revision: after };
    const { signal } = shared.stop;
    this.#shared = shared;
    try {
      for await (const batch of this.#objects.watch(this.#selector, {
        fromRevision: (after + 1) as Revision,
        signal,
      })) {
        if (signal.aborted) break;
        if (batch.type === "changes") shared.revision = batch.revision;
        this.#publish({ revision: batch.revision, changes: batch.type === "changes" ? inOrder(batch.changes) : [] });
        if (!signal.aborted && this.#areAllBusy()) await new Promise<void>((resolve) => (this.#resume = resolve));
      }
    } catch {
      // Each reader continues from history, which reports the error to those that it affects.
    }
    if (!signal.aborted) for (const reader of this.#readers) this.#remove(reader);
  }

  #publish(batch: FeedBatch): void {
    const deliver = (reader: Reader): void => {
      const { pending } = reader;
      if (pending.at(-1) === batch) return;
      if (pending.push(batch) > maxPending) this.#remove(reader);
      else if (pending.length === maxPending / 2) reader.wake?.();
      else if (pending.length === 1) this.#wakeSoon(reader);
    };
    const nowMs = this.#clock.monotonicMs();
    if (nowMs >= this.#broadcastDueMs) {
      this.#broadcastDueMs = nowMs + broadcastMs;
      this.#readers.forEach(deliver);
    } else if (batch.changes.length === 0) {
      this.#informers.forEach(deliver);
    } else {
      for (const change of batch.changes) this.#byScope.forEachMatch(changedRef(change), deliver);
    }
  }

  #areAllBusy(): boolean {
    for (const { pending } of this.#readers) if (pending.length < maxPending / 2) return false;
    return true;
  }

  /** Wakes a reader after the commits of this turn, so that it writes them to its socket at once. */
  #wakeSoon(reader: Reader): void {
    if (this.#toWake.size === 0) {
      setImmediate(() => {
        for (const { wake } of this.#toWake) wake?.();
        this.#toWake.clear();
      });
    }
    this.#toWake.add(reader);
  }

  #remove(reader: Reader): void {
    reader.pending.length = 0;
    reader.wake?.();
    this.#byScope.delete(reader);
    this.#informers.delete(reader);
    if (!this.#readers.delete(reader) || this.#readers.size > 0) return;
    this.#shared?.stop.abort();
    this.#shared = undefined;
    this.#resume?.();
  }
}

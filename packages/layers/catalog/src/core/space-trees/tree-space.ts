import type { SpaceEntry, SpaceRange, StoreReader } from "@revoada/fabric";
import { isInSpaceRange } from "@revoada/fabric/internal";
import type { SpaceCounters } from "../spaces/counters.ts";
import type { StoredSpace } from "../../migrations/first-key-space/stored-space.ts";
import { versionKey } from "../store-keys.ts";
import type { LoggedEvent } from "./event-log.ts";
import type { Head, KeyHead } from "./head.ts";
import { isInUse, type PendingDeletion, TreeLayout, type TreeStatus } from "./layout.ts";
import { intersection, mergeByKey, noBytes, type Span, spanOf, without } from "./span.ts";

/** Every read checks the pending deletions. With this many, another one has to wait. */
export const crowdedDeletions = 64;

/** Reads a space in its own trees. A writer updates `status`, `counters` and `deletions` as it goes. */
export class TreeSpace {
  /** Has the leases. */
  readonly stored: StoredSpace;
  readonly reader: StoreReader;
  readonly layout: TreeLayout;
  readonly status: TreeStatus;
  readonly counters: { -readonly [Name in keyof SpaceCounters]: number };
  /** Oldest first. */
  readonly deletions: PendingDeletion[];

  constructor(stored: StoredSpace, layout: TreeLayout, status: TreeStatus) {
    this.stored = stored;
    this.reader = stored.reader;
    this.layout = layout;
    this.status = status;
    this.counters = { ...stored.counters };
    this.deletions = status.deletions === 0 ? [] : layout.readDeletions(stored.reader);
  }

  /** Undefined while the space has the first format. */
  static of(stored: StoredSpace): TreeSpace | undefined {
    const layout = new TreeLayout(stored.state.slot, stored.layout.owner);
    const status = layout.readStatus(stored.reader);
    return status !== undefined && isInUse(status) ? new TreeSpace(stored, layout, status) : undefined;
  }

  get revision(): number {
    return this.counters.revision;
  }

  /** The oldest revision that can be read, or 0 if all can. */
  compactedRevision(): number {
    return this.counters.base === 1 ? 0 : this.counters.base;
  }

  /** The first revision at which a watch can start. The one that a restore or recovery has jumped to has no events. */
  firstWatchable(): number {
    const { base, changedAt } = this.counters;
    return this.status.eventsKeptAt === base || changedAt === 0 ? base : base + 1;
  }

  /** True if history from `revision` on is kept for the readers of a large transaction, even if it is below the floor. */
  holds(revision: number): boolean {
    const { heldFrom } = this.status;
    return heldFrom !== 0 && revision >= heldFrom && (this.counters.changedAt !== 0 || heldFrom >= this.counters.base);
  }

  /** The pending deletion that hides a newest version, if any. */
  deletionOf(key: Uint8Array, { modRevision, lease }: Head): PendingDeletion | undefined {
    return this.deletions.find(
      (one) => modRevision < one.revision && (one.lease ?? lease) === lease && isInSpaceRange(key, one),
    );
  }

  /** The head of a live key. */
  head(key: Uint8Array): Head | undefined {
    const head = this.layout.current.get(this.reader, key);
    return head === undefined || this.deletionOf(key, head) !== undefined ? undefined : head;
  }

  get(key: Uint8Array): SpaceEntry | undefined {
    const head = this.head(key);
    return head && this.entry(key, head);
  }

  entry(key: Uint8Array, head: Head, needsValue = true): SpaceEntry {
    const value = needsValue ? this.layout.events.loadValue(this.reader, head) : noBytes;
    const { createRevision, modRevision, version, lease } = head;
    return { key, value, createRevision, modRevision, version, lease };
  }

  /** The newest versions in a range, also those that a pending deletion hides. */
  newest(range: SpaceRange, lease?: bigint): Iterable<KeyHead> {
    const index = lease === undefined ? this.layout.current : this.layout.attachedTo(lease);
    if (range.end !== undefined) return index.range(this.reader, spanOf(range));
    const head = index.get(this.reader, range.key);
    return head === undefined ? [] : [{ key: range.key, head }];
  }

  /** Like `newest`, but skips the spans that were hidden as a whole by `revision`. */
  candidates(range: SpaceRange, revision: number, lease?: bigint): Iterable<KeyHead> {
    if (range.end === undefined || this.deletions.length === 0) return this.newest(range, lease);
    let spans = [spanOf(range)];
    for (const deletion of this.deletions.slice(0, crowdedDeletions))
      if (deletion.hidesAll && deletion.revision <= revision) spans = spans.flatMap((span) => without(span, deletion));
    return spans.values().flatMap((span) => this.newest(span, lease));
  }

  /** Complete unless a deletion is pending. See `EventLog.between`. */
  eventsAfter(revision: number): Iterable<LoggedEvent> {
    return this.layout.events.between(
      this.reader,
      { revision: revision + 1, place: 0 },
      { revision: this.revision + 1, place: 0 },
    );
  }

  /** The version that an event ended, unless it was swept. */
  replacedBy({ key, revision, entry }: LoggedEvent): Head | undefined {
    return entry?.version === 1 ? undefined : this.layout.past.get(this.reader, versionKey(key, revision));
  }

  /** The versions in a span that a deletion has yet to visit. It spares those that are newer than it. */
  unvisited(deletion: PendingDeletion, within: Span): Iterable<KeyHead & { readonly isOvertaken?: boolean }> {
    const span = intersection(deletion, within);
    return mergeByKey(this.newest(span, deletion.lease), this.#overtaken(deletion, span), (_, overtaken) => overtaken);
  }

  *#overtaken(
    deletion: PendingDeletion,
    span: Span,
  ): Generator<KeyHead & { readonly isOvertaken?: boolean }, void, undefined> {
    for (const version of this.layout.overtaken(deletion).range(this.reader, span))
      yield { ...version, isOvertaken: true };
  }
}

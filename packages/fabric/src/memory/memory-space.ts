import { FabricError, InvalidValueError } from "../errors.ts";
import { encodeSpaceAnswer, type SpaceChanges } from "../key-space/answers.ts";
import { isInSpaceRange } from "../key-space/check.ts";
import { keySpace } from "../key-space/client.ts";
import {
  checkSpaceGrant,
  missingLease,
  planTransaction,
  type SpaceChange,
  spaceEntryBytes,
  type SpaceView,
} from "../key-space/plan.ts";
import { decodeSpaceRequest, type SpaceRequest } from "../key-space/requests.ts";
import { openRules, spaceHistoryLimit } from "../key-space/rules.ts";
import type { Clock } from "../seams/clock.ts";
import {
  type KeySpace,
  keySpaceLimits,
  type SpaceEntry,
  type SpaceEvent,
  type SpacePage,
  type SpaceQuery,
  type SpaceRange,
} from "../seams/key-space.ts";
import { onAbort } from "../util/abort.ts";
import { compareBytes } from "../util/compare-bytes.ts";
import { Notifier } from "../util/notifier.ts";

/** A key space for tests. */
export interface MemorySpace extends KeySpace {
  /** Drops the history before `revision`, and that revision's events, as a cluster does at the bound. */
  compact(revision: number): void;
}

/** Creates a key space in memory. Its leases expire by `clock`, until `signal` aborts. */
export function memorySpace({ clock, signal }: { readonly clock: Clock; readonly signal?: AbortSignal }): MemorySpace {
  const state = new SpaceInMemory(clock);
  if (signal !== undefined) onAbort(signal, () => state.stopTimers());
  return {
    ...keySpace({ askSpace: (_, bytes, call) => state.answer(decodeSpaceRequest(bytes), call?.signal) }, "test", clock),
    compact: (revision) => state.raiseFloor(Math.min(revision, state.revision), false),
  };
}

interface TimedLease {
  readonly ttlMs: number;
  keys: number;
  bytes: number;
  deadlineMs: number;
  cancel?: () => void;
}

/** The system's timers overflow after 24 days. */
const longestTimerMs = 86_400_000;

function select(entries: ReadonlyMap<string, SpaceEntry>, range: SpaceRange): SpaceEntry[] {
  if (range.end === undefined) return [entries.get(range.key.toHex()) ?? []].flat();
  const found = [...entries.values()].filter(({ key }) => isInSpaceRange(key, range));
  return found.toSorted((one, other) => compareBytes(one.key, other.key));
}

function set(entries: Map<string, SpaceEntry>, key: Uint8Array, entry: SpaceEntry | undefined): void {
  if (entry === undefined) entries.delete(key.toHex());
  else entries.set(key.toHex(), entry);
}

function deletionBytes({ key, entry }: SpaceChange): number {
  return entry === undefined ? key.length + keySpaceLimits.entryBytes : 0;
}

function futureRevision(revision: number): FabricError {
  return new FabricError("CATALOG_FUTURE_REVISION", `revision ${revision} is in the future`, { retryable: true });
}

class SpaceInMemory implements SpaceView {
  bytes = 0;
  floor = 0;
  /** The first revision whose events are kept. */
  #eventsFrom = 0;
  #historyBytes = 0;
  #quotaBytes: number | undefined;
  readonly #clock: Clock;
  readonly #entries = new Map<string, SpaceEntry>();
  readonly #leases = new Map<bigint, TimedLease>();
  /** By revision. */
  readonly #history: (readonly SpaceChange[])[] = [[], []];
  readonly #changed = new Notifier();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get revision(): number {
    return this.#history.length - 1;
  }

  get leases(): number {
    return this.#leases.size;
  }

  get(key: Uint8Array): SpaceEntry | undefined {
    return this.#entries.get(key.toHex());
  }

  keys(range: SpaceRange): Uint8Array[] {
    return select(this.#entries, range).map(({ key }) => key);
  }

  lease(id: bigint): TimedLease | undefined {
    return this.#leases.get(id);
  }

  raiseFloor(revision: number, keepsEvents: boolean): void {
    if (revision <= Math.max(1, this.floor)) return;
    const eventsFrom = keepsEvents ? revision : revision + 1;
    for (const { previous } of this.#history.slice(this.floor + 1, revision + 1).flat())
      this.#historyBytes -= spaceEntryBytes(previous);
    for (const change of this.#history.slice(this.#eventsFrom, eventsFrom).flat())
      this.#historyBytes -= deletionBytes(change);
    this.floor = revision;
    this.#eventsFrom = eventsFrom;
  }

  stopTimers(): void {
    for (const lease of this.#leases.values()) lease.cancel?.();
  }

  async answer(request: SpaceRequest, signal: AbortSignal | undefined): Promise<Uint8Array> {
    signal?.throwIfAborted();
    switch (request.type) {
      case "txn":
      case "read": {
        const plan = planTransaction(this, request, undefined, openRules);
        if (plan.changes.length > 0) this.#quotaBytes = request.quotaBytes ?? this.#quotaBytes;
        this.#commit(plan.changes);
        return encodeSpaceAnswer("outcome", plan);
      }
      case "range":
        return encodeSpaceAnswer("page", this.#range(request.query));
      case "changes":
        await this.#changed.until(() => this.revision >= Math.min(request.from, request.until ?? Infinity), signal);
        return encodeSpaceAnswer("changes", this.#changes(request));
      case "status": {
        const { revision, floor: compactedRevision, bytes, leases } = this;
        return encodeSpaceAnswer("status", {
          revision,
          compactedRevision,
          bytes,
          leases,
          historyBytes: this.#historyBytes,
        });
      }
      case "grant": {
        checkSpaceGrant(this, request, openRules);
        const { id, ttlMs } = request;
        this.#leases.set(id, { ttlMs, keys: 0, bytes: 0, deadlineMs: this.#clock.monotonicMs() + ttlMs });
        this.#expireWhenDue(id);
        return encodeSpaceAnswer("revision", this);
      }
      case "revoke":
        this.#revoke(request.id);
        return encodeSpaceAnswer("revision", this);
      case "keepAlive":
      case "timeToLive": {
        const lease = this.#existing(request.id);
        const nowMs = this.#clock.monotonicMs();
        if (request.type === "keepAlive") lease.deadlineMs = nowMs + lease.ttlMs;
        return encodeSpaceAnswer("ttl", { ...lease, remainingMs: Math.max(0, Math.floor(lease.deadlineMs - nowMs)) });
      }
      case "leaseKeys":
        return encodeSpaceAnswer("keys", this.#keysOf(request.id));
      case "leases":
        return encodeSpaceAnswer("ids", [...this.#leases.keys()]);
      case "compact":
        if (request.revision > this.revision) throw futureRevision(request.revision);
        this.raiseFloor(request.revision, true);
        return encodeSpaceAnswer("revision", this);
      case "tidy":
      case "expire":
        throw new InvalidValueError("request.type", request.type, "a request of a client");
    }
  }

  #commit(changes: readonly SpaceChange[]): void {
    if (changes.length === 0) return;
    for (const { key, entry, previous } of changes) {
      set(this.#entries, key, entry);
      if (entry !== undefined) this.#count(entry, 1);
      if (previous !== undefined) this.#count(previous, -1);
    }
    this.#history.push(changes);
    for (const change of changes) this.#historyBytes += spaceEntryBytes(change.previous) + deletionBytes(change);
    const limit = spaceHistoryLimit(this.#quotaBytes, this.bytes);
    for (let oldest = this.floor + 1; oldest < this.revision && this.#historyBytes > limit; oldest++)
      this.raiseFloor(oldest, false);
    this.#changed.notify();
  }

  #count(entry: SpaceEntry, sign: number): void {
    this.bytes += sign * spaceEntryBytes(entry);
    if (entry.lease === undefined) return;
    const lease = this.#existing(entry.lease);
    lease.keys += sign;
    lease.bytes += sign * spaceEntryBytes(entry);
  }

  #range(query: SpaceQuery): SpacePage {
    const { revision = this.revision } = query;
    if (revision < this.floor) throw new FabricError("CATALOG_COMPACTED", `revision ${revision} was compacted`);
    if (revision > this.revision) throw futureRevision(revision);
    const undone = this.#history
      .slice(revision + 1)
      .flat()
      .toReversed();
    const state = undone.length === 0 ? this.#entries : new Map(this.#entries);
    for (const { key, previous } of undone) set(state, key, previous);
    const all = select(state, query);
    let { maxBytes = Infinity } = query;
    const entries = all
      .slice(0, query.limit)
      .map((entry) => (query.keysOnly === true ? { ...entry, value: new Uint8Array(0) } : entry))
      .filter(({ key, value }, at) => (maxBytes -= key.length + value.length) >= 0 || at === 0);
    return { revision: this.revision, entries, more: entries.length < all.length, count: all.length };
  }

  #changes({ range, from, previous: needsPrevious }: Extract<SpaceRequest, { type: "changes" }>): SpaceChanges {
    const { revision, floor } = this;
    const position = { revision, next: Math.max(from, revision + 1), place: 0 };
    if (Math.max(2, from) < this.#eventsFrom) return { ...position, events: [], compactedRevision: floor };
    const eventOf = ({ key, entry, previous }: SpaceChange, at: number): SpaceEvent => ({
      ...(entry === undefined ? { type: "delete", key } : { type: "put", entry }),
      ...(needsPrevious && at > floor && previous && { previous }),
    });
    const events = this.#history
      .slice(from)
      .flatMap((changes, at) =>
        changes
          .filter(({ key }) => isInSpaceRange(key, range))
          .map((change) => [from + at, eventOf(change, from + at)] as const),
      );
    return { ...position, events };
  }

  #existing(id: bigint): TimedLease {
    const lease = this.#leases.get(id);
    if (lease === undefined) throw missingLease(id);
    return lease;
  }

  #keysOf(id: bigint): Uint8Array[] {
    this.#existing(id);
    return [...this.#entries.values()].flatMap(({ key, lease }) => (lease === id ? [key] : [])).toSorted(compareBytes);
  }

  #expireWhenDue(id: bigint): void {
    const lease = this.#existing(id);
    const leftMs = lease.deadlineMs - this.#clock.monotonicMs();
    if (leftMs <= 0) this.#revoke(id);
    else lease.cancel = this.#clock.schedule(Math.min(leftMs, longestTimerMs), () => this.#expireWhenDue(id));
  }

  #revoke(id: bigint): void {
    this.#commit(this.#keysOf(id).map((key) => ({ key, entry: undefined, previous: this.get(key) })));
    this.#existing(id).cancel?.();
    this.#leases.delete(id);
  }
}

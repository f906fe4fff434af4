import type { SpaceBatch, SpaceEvent, SpaceWatch } from "@revoada/fabric";
import { ignore, waitAtMost, whenAborted } from "@revoada/utils";
import type { Int64 } from "../core/int64.ts";
import { spaceRange } from "../core/key-range.ts";
import { maxMessageBytes } from "../core/limits.ts";
import { keyValueOf, type Reply, sizeOf, type WatchCreateRequest, type WatchEvent } from "../core/messages.ts";
import { errors } from "../core/status.ts";
import { stale, type Store } from "../store/store.ts";
import type { ProgressBarrier } from "./progress-barrier.ts";

const eventTypes = { put: 0, delete: 1 } as const;
/** A client that reads nothing for this long is served from history later, so that nothing queues up for it. */
const stallMs = 250;

/** What the watchers of one stream share. */
export interface WatchOutput {
  readonly store: Store;
  readonly barrier: ProgressBarrier;
  /** Set while the client is behind. */
  readonly drained: Promise<true> | undefined;
  send(message: Reply): void;
}

function eventOf(change: SpaceEvent, modRevision: number, showsPrevious: boolean): WatchEvent {
  const kv =
    change.type === "put" ? keyValueOf(change.entry) : { key: change.key, createRevision: 0, modRevision, version: 0 };
  return {
    type: eventTypes[change.type],
    kv,
    prevKv: showsPrevious && change.previous ? keyValueOf(change.previous) : undefined,
  };
}

function fragmentsOf(events: readonly WatchEvent[]): readonly (readonly WatchEvent[])[] {
  const fragments: WatchEvent[][] = [];
  let bytes = Infinity;
  for (const event of events) {
    const size = sizeOf(event.kv) + sizeOf(event.prevKv);
    if (bytes + size >= maxMessageBytes) {
      fragments.push([]);
      bytes = 0;
    }
    fragments.at(-1)?.push(event);
    bytes += size;
  }
  return fragments;
}

/** One watch of a stream. */
export class Watcher {
  /** Every event up to this revision has been sent. */
  reached: number;
  readonly startRevision: number;
  readonly request: WatchCreateRequest;
  /** The values that this revision replaced are hidden. */
  readonly #compactedRevision: number;
  readonly #output: WatchOutput;
  readonly #watchId: Int64;
  readonly #stop = new AbortController();
  #watch: SpaceWatch | undefined;
  /** The revision of the last events or progress that the client got. */
  #told = 0;
  #activity: "busy" | "idle" | "owes progress" = "idle";

  constructor(
    output: WatchOutput,
    watchId: Int64,
    request: WatchCreateRequest,
    { start, compacted }: { readonly start: number; readonly compacted: number },
  ) {
    this.#output = output;
    this.#watchId = watchId;
    this.request = request;
    this.startRevision = start;
    this.#compactedRevision = compacted;
    this.reached = start - 1;
  }

  /** Nothing is sent after this. */
  cancel(): void {
    this.#stop.abort();
  }

  requestProgress(): void {
    this.#watch?.requestProgress();
  }

  /** Called once per progress interval, with the revision that the client should know. */
  tick(revision: number): void {
    this.#activity = this.#activity === "busy" || this.#told >= revision ? "idle" : "owes progress";
    if (this.#activity === "owes progress") this.requestProgress();
  }

  /** Sends events until it is cancelled. If history is missing, resolves with the first revision that can be watched. */
  async run(): Promise<number | undefined> {
    while (!this.#stop.signal.aborted) {
      const attempt = new AbortController();
      const unsubscribe = whenAborted(this.#stop.signal, () => attempt.abort());
      try {
        const end = await this.#follow(attempt.signal);
        if (end !== "again") return end;
      } finally {
        unsubscribe();
        attempt.abort();
      }
      await this.#output.drained;
    }
    return undefined;
  }

  async #follow(signal: AbortSignal): Promise<number | "again" | undefined> {
    const { space, context, capacity } = this.#output.store;
    const fromRevision = Math.max(this.reached + 1, 1);
    this.#watch = space.watch({
      ...spaceRange(this.request),
      fromRevision,
      previous: this.request.prevKv,
      maxBytes: capacity.resultBytes,
      signal,
    });
    for await (const batch of this.#watch) {
      if (batch.type === "compacted")
        return (await this.#recover(batch.revision)) ? "again" : this.#firstWatchable(batch.revision);
      // The watch may have been idle for long. If it stalls now, it must not begin again from there.
      this.#reach(batch.type === "events" ? batch.revision - 1 : batch.revision);
      while (this.#output.drained !== undefined)
        if (!(await waitAtMost(stallMs, this.#output.drained, context))) return "again";
      await this.#deliver(batch);
    }
    if (!signal.aborted) throw errors.stopped;
    return undefined;
  }

  /** A client's compaction keeps the events of its own revision. A restore and the bound of history do not. */
  async #firstWatchable(compacted: number): Promise<number> {
    const isKept = compacted > this.reached + 1 && compacted === (await this.#output.store.compaction.revision(stale));
    return isKept ? compacted : compacted + 1;
  }

  /**
   * Clients wait for a lock by watching from the revision that they read. That may be the compacted one, whose events are gone. If the
   * watch is of one key that existed then, no deletion is among them, and the key tells the rest.
   */
  async #recover(revision: number): Promise<boolean> {
    const { key, rangeEnd } = this.request;
    if (revision !== this.reached + 1 || rangeEnd.length > 0) return false;
    const page = await this.#output.store.page({ key, revision }, stale).catch(ignore("the revision may be compacted"));
    const entry = page?.entries[0];
    if (entry === undefined) return false;
    await this.#deliver({
      type: "events",
      revision,
      events: entry.modRevision === revision ? [{ type: "put", entry }] : [],
    });
    return true;
  }

  async #deliver(batch: Exclude<SpaceBatch, { type: "compacted" }>): Promise<void> {
    const { revision } = batch;
    if (batch.type === "progress") {
      // A lower revision would make the client resume before its start.
      if (this.#activity !== "owes progress" || revision < this.reached) return;
      this.#activity = "idle";
      return this.#send(revision, [[]]);
    }
    const events = batch.events
      .map((change) => eventOf(change, revision, revision > this.#compactedRevision))
      .filter(({ type }) => !this.request.filters.includes(type));
    if (events.length > 0) {
      this.#activity = "busy";
      await this.#send(revision, this.request.fragment ? fragmentsOf(events) : [events]);
    }
    this.#reach(revision);
  }

  #reach(revision: number): void {
    this.reached = Math.max(this.reached, revision);
    this.#output.barrier.advanced(this);
  }

  /** Clients join the fragments that follow each other on the stream, so all are sent in one turn. */
  #send(revision: number, fragments: readonly (readonly WatchEvent[])[]): Promise<void> {
    return this.#output.barrier.pass(revision, () => {
      if (this.#stop.signal.aborted) return;
      this.#told = revision;
      const header = this.#output.store.header(revision);
      for (const events of fragments)
        this.#output.send({
          header,
          watchId: this.#watchId,
          events,
          fragment: events !== fragments.at(-1),
        });
    });
  }
}

import type { Clock } from "@revoada/fabric";
import type { SpaceChanges } from "@revoada/fabric/internal";
import { waitAtMost } from "@revoada/utils";
import { readEvents } from "../core/space-trees/read-events.ts";
import type { SpaceEffects } from "../core/spaces/apply.ts";
import { type ChangesRequest, readChanges } from "../migrations/first-key-space/history.ts";
import { RecentChanges } from "../core/spaces/recent-changes.ts";
import { TouchedRanges } from "../core/spaces/touched-ranges.ts";
import type { ReadPacer } from "../read-pacer.ts";
import type { ReadQueue } from "./read-queue.ts";
import type { ReplicaSpace } from "./replica-space.ts";

/** The longest wait of the one request that a client's watches share. If this replica has stopped, the next one goes to another. */
const maxWaitMs = 5_000;

interface Waiter {
  readonly until: number;
  readonly wake: () => void;
}

interface ChangeFeedOptions {
  readonly clock: Clock;
  readonly pacer: ReadPacer;
  readonly reads: ReadQueue;
  readonly space: ReplicaSpace;
}

/** Answers the watches of one space: from memory if they keep up, else from history. */
export class ChangeFeed {
  readonly #options: ChangeFeedOptions;
  readonly #waiters = new Set<Waiter>();
  #recent = new RecentChanges();
  #touched = new TouchedRanges();

  constructor(options: ChangeFeedOptions) {
    this.#options = options;
  }

  async answer(request: ChangesRequest, signal: AbortSignal | undefined): Promise<SpaceChanges> {
    // The first change has revision 2.
    const from = Math.max(2, request.from);
    const until = Math.min(from, request.until ?? Infinity);
    if (this.#options.space.stored().revision < until) await this.#wait(until, signal);
    const changes = await this.#read({ ...request, from }, signal);
    if (request.touchedAfter === undefined) return changes;
    return { ...changes, touched: this.#touched.after(request.touchedAfter) };
  }

  committed(effects: SpaceEffects): void {
    const { before, revisions, ranges } = effects;
    const revision = before + revisions.length;
    if (revisions.length > 0) {
      if (ranges === undefined) this.#recent.add(effects);
      this.#touched.add(before, revision, [...revisions.flat(), ...(ranges ?? [])]);
    }
    for (const { until, wake } of this.#waiters) if (until <= revision) wake();
  }

  /** The state changed by other means than commands for the space. */
  reset(): void {
    this.#recent = new RecentChanges();
    this.#touched = new TouchedRanges();
    for (const { wake } of this.#waiters) wake();
  }

  async #wait(until: number, signal: AbortSignal | undefined): Promise<void> {
    const { promise, resolve: wake } = Promise.withResolvers<void>();
    const waiter = { until, wake };
    this.#waiters.add(waiter);
    await waitAtMost(maxWaitMs, promise, { clock: this.#options.clock, signal });
    this.#waiters.delete(waiter);
    signal?.throwIfAborted();
  }

  async #read(request: ChangesRequest, signal: AbortSignal | undefined): Promise<SpaceChanges> {
    const { revision } = this.#options.space.stored();
    if (request.from > revision) return { events: [], next: request.from, place: request.place, revision };
    const { space, reads } = this.#options;
    let read = space.stored();
    const changes = await reads.run((): ReturnType<typeof readEvents> => {
      read = space.stored();
      const trees = space.trees();
      if (trees === undefined) return this.#recent.read(request, read.revision) ?? readChanges(read, request);
      const mayUseRecent = request.isLive === true || request.from > trees.status.eventsKeptAt;
      const recent = mayUseRecent ? this.#recent.read(request, read.revision) : undefined;
      return recent ?? readEvents(trees, request);
    }, signal);
    // Any command may write out the next events. Until then, the watch would only ask again.
    if (changes.isBlocked === true && changes.events.length === 0 && read === space.stored())
      await this.#wait(0, signal);
    await this.#options.pacer.admit(changes.readBytes);
    return changes;
  }
}

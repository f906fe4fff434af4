import type { Clock } from "@revoada/fabric";
import type { SpaceChanges } from "@revoada/fabric/key-space";
import { waitAtMost } from "@revoada/fabric/util";
import type { SpaceEffects } from "../core/spaces/apply.ts";
import { type ChangesRequest, readChanges } from "../core/spaces/history.ts";
import { recentBytes, RecentChanges } from "../core/spaces/recent-changes.ts";
import type { StoredSpace } from "../core/spaces/stored-space.ts";
import type { ReadPacer } from "../read-pacer.ts";
import type { ReadQueue } from "./read-queue.ts";

/** The longest wait of a request. A watch whose replica has stopped moves to another one after it. */
const pollMs = 5_000;

interface Waiter {
  readonly request: ChangesRequest;
  /** The first revision that may concern it. */
  next: number;
  readonly wake: () => void;
}

interface ChangeFeedOptions {
  readonly clock: Clock;
  readonly pacer: ReadPacer;
  readonly reads: ReadQueue;
  readonly space: () => StoredSpace;
}

/** Answers the watches of one space: from memory if they keep up, else from history. */
export class ChangeFeed {
  readonly #options: ChangeFeedOptions;
  readonly #waiters = new Set<Waiter>();
  #recent = new RecentChanges();
  #bytesSinceWake = 0;

  constructor(options: ChangeFeedOptions) {
    this.#options = options;
  }

  async answer(request: ChangesRequest, signal: AbortSignal | undefined): Promise<SpaceChanges> {
    // The first change has revision 2.
    const found = await this.#read({ ...request, from: Math.max(2, request.from) }, signal);
    const { revision } = this.#options.space();
    if (found.events.length > 0 || found.next <= revision || revision >= (request.until ?? Infinity)) return found;
    const { promise, resolve: wake } = Promise.withResolvers<void>();
    const waiter = { request, next: found.next, wake };
    this.#waiters.add(waiter);
    await waitAtMost(pollMs, promise, { clock: this.#options.clock, signal });
    this.#waiters.delete(waiter);
    signal?.throwIfAborted();
    return this.#read({ ...request, from: waiter.next, place: waiter.next === found.next ? found.place : 0 }, signal);
  }

  committed(effects: SpaceEffects): void {
    const { before, revisions } = effects;
    if (revisions.length === 0) return;
    const revision = before + revisions.length;
    const { bytes, spares } = this.#recent.add(effects);
    this.#bytesSinceWake += bytes;
    for (const waiter of this.#waiters) {
      const { range, until = Infinity } = waiter.request;
      if (waiter.next > before && spares(range)) waiter.next = Math.max(waiter.next, revision + 1);
      if (waiter.next <= revision || until <= revision) waiter.wake();
    }
    // An interrupted watch asks again from the position that it knows, which should still be in memory.
    if (this.#bytesSinceWake > recentBytes / 2) this.#wakeAll();
  }

  /** The state changed by other means than commands for the space. */
  reset(): void {
    this.#recent = new RecentChanges();
    this.#wakeAll();
  }

  #wakeAll(): void {
    this.#bytesSinceWake = 0;
    for (const { wake } of this.#waiters) wake();
  }

  async #read(request: ChangesRequest, signal: AbortSignal | undefined): Promise<SpaceChanges> {
    const { revision } = this.#options.space();
    if (request.from > revision) return { events: [], next: request.from, place: request.place, revision };
    const changes = await this.#options.reads.run(() => {
      const space = this.#options.space();
      return this.#recent.read(request, space.revision) ?? readChanges(space, request);
    }, signal);
    await this.#options.pacer.admit(changes.readBytes);
    return changes;
  }
}

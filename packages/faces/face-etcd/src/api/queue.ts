import type { SpaceEntry, SpaceEvent, SpaceOperation, SpaceRange, SpaceTransaction } from "@revoada/fabric";
import { concatBytes, encodeUtf8, equalBytes } from "@revoada/utils";
import { spaceRange, withPrefix } from "../core/key-range.ts";
import { errors, StatusError } from "../core/status.ts";
import type { Store } from "../store/store.ts";
import type { Call } from "./method.ts";

/** A key in a queue. */
export type Place = Pick<SpaceEntry, "key" | "createRevision">;

/** Runs an operation only if the key has kept its place. */
export function whileAt({ key, createRevision }: Place, operation: SpaceOperation): SpaceTransaction {
  return { compare: [{ key, target: "createRevision", is: "=", value: createRevision }], then: [operation], else: [] };
}

/**
 * Those who want a lock or an election's lead: the keys `NAME/LEASE`, in the order of their creation. etcd's client libraries keep the same keys, so
 * their locks and those of the server exclude each other.
 */
export class Queue {
  readonly #store: Store;
  readonly #range: SpaceRange;
  readonly #signal: AbortSignal;

  constructor(store: Store, name: Uint8Array, call: Call, verb: "read" | "write") {
    const range = withPrefix(concatBytes([name, encodeUtf8("/")]));
    call.resource = range;
    call.caller.require(verb, range);
    this.#store = store;
    this.#range = spaceRange(range);
    this.#signal = call.signal;
  }

  /** Joins the queue and waits for its head. A lease that has a place keeps it. After a failure, it leaves the queue. */
  async acquire(
    lease: bigint,
    value: Uint8Array,
  ): Promise<Place & { readonly joinedRevision: number; readonly revision: number }> {
    const key = concatBytes([this.#range.key, encodeUtf8(lease.toString(16))]);
    const put = { type: "put", key, value, lease } as const;
    const joined = await this.#store.txn({ ...whileAt({ key, createRevision: 0 }, put), else: [{ type: "get", key }] });
    const existing = joined.results.find((result) => result.type === "get")?.entries[0];
    const place = { key, createRevision: existing?.createRevision ?? joined.revision };
    try {
      if (existing !== undefined && !equalBytes(existing.value, value)) await this.#store.txn(whileAt(place, put));
      return { ...place, joinedRevision: joined.revision, revision: await this.#reachHead(place) };
    } catch (error) {
      // An older key may be a lock that is held. And when this node stops, the client may go on waiting at another.
      if (existing === undefined && !this.#store.context.signal.aborted)
        await this.#store.txn(whileAt(place, { type: "delete", key })).catch(() => {
          // The key may remain, and "no leader" would say that nothing was written.
          throw errors.timeout;
        });
      throw error;
    }
  }

  /** The oldest key, and the revision at which it was read. */
  async head(): Promise<{ readonly entry: SpaceEntry | undefined; readonly revision: number }> {
    let entry: SpaceEntry | undefined;
    const revision = await this.#scan((one) => {
      if (one.createRevision < (entry?.createRevision ?? Infinity)) entry = one;
    });
    return { entry, revision };
  }

  /** Reports the head, each change of its value, and each next head, until the call ends. */
  async observe(report: (entry: SpaceEntry, revision: number) => Promise<void> | undefined): Promise<never> {
    for (;;) {
      const { entry, revision } = await this.head();
      if (entry !== undefined) await report(entry, revision);
      let head = entry?.key;
      for await (const event of this.#changes(head === undefined ? this.#range : { key: head }, revision)) {
        const { key } = event.type === "put" ? event.entry : event;
        if (!equalBytes((head ??= key), key)) continue;
        if (event.type === "delete") break;
        await report(event.entry, event.entry.modRevision);
      }
    }
  }

  /** Each waiter watches only the one before it, so a release wakes one. */
  async #reachHead({ key, createRevision }: Place): Promise<number> {
    for (;;) {
      const found: { before?: Place; isQueued?: boolean } = {};
      const revision = await this.#scan((one) => {
        if (one.createRevision === createRevision && equalBytes(one.key, key)) found.isQueued = true;
        if (one.createRevision < createRevision && one.createRevision > (found.before?.createRevision ?? 0))
          found.before = { key: Uint8Array.from(one.key), createRevision: one.createRevision };
      });
      if (!found.isQueued) throw new StatusError("Unknown", "mutex: session is expired");
      if (found.before === undefined) return revision;
      for await (const { type } of this.#changes({ key: found.before.key }, revision)) if (type === "delete") break;
    }
  }

  async #scan(visit: (entry: SpaceEntry) => void): Promise<number> {
    const options = { signal: this.#signal };
    const first = await this.#store.page(this.#range, options);
    first.entries.forEach(visit);
    for await (const entries of this.#store.pagesAfter(first, this.#range, options)) entries.forEach(visit);
    this.#signal.throwIfAborted();
    return first.revision;
  }

  /** Ends if history is missing. */
  async *#changes(range: SpaceRange, after: number): AsyncGenerator<SpaceEvent> {
    for await (const batch of this.#store.space.watch({ ...range, fromRevision: after + 1, signal: this.#signal })) {
      if (batch.type === "compacted") return;
      if (batch.type === "events") yield* batch.events;
    }
    throw errors.stopped;
  }
}

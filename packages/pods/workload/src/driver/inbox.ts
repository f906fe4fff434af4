import {
  type CatalogEvent,
  type CatalogObject,
  type Clock,
  FabricError,
  type ObjectCatalog,
  type ObjectChange,
  type PrivateCatalog,
  type Revision,
} from "@revoada/fabric";

/** A batch from one of the two watches. */
export type WatchBatch =
  | { readonly type: "objects"; readonly changes: readonly ObjectChange[] }
  | { readonly type: "keys"; readonly events: readonly CatalogEvent[] };

interface ObjectFeed {
  readonly catalog: ObjectCatalog;
  readonly from: Revision;
  /** True for an object whose put has no effect on the driver's current state. */
  readonly ignores: (object: CatalogObject) => boolean;
}

/** The queue length at which the watches pause. */
const maxWaiting = 1_000;

/** Queues catalog and membership changes for the driver. */
export class Inbox {
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  #batches: WatchBatch[] = [];
  #haveNodesChanged = false;
  #isWaiting = false;
  #error: Error | undefined;
  #wake: () => void = () => undefined;
  /** Resumes the watches that are paused because the inbox is full. */
  readonly #paused: (() => void)[] = [];

  constructor(clock: Clock, signal: AbortSignal) {
    this.#clock = clock;
    this.#signal = signal;
    signal.addEventListener("abort", () => {
      this.wake();
      this.#resume();
    });
  }

  /** Follows both key spaces from these revisions on, until the signal aborts. */
  follow(objects: ObjectFeed, keys: { readonly catalog: PrivateCatalog; readonly from: Revision }): void {
    void this.#run(this.#followObjects(objects));
    void this.#run(this.#followKeys(keys.catalog, keys.from));
  }

  /** Drains the queue. Throws if a watch has failed. */
  take(): readonly WatchBatch[] {
    if (this.#error !== undefined) throw this.#error;
    const batches = this.#batches;
    this.#batches = [];
    this.#resume();
    return batches;
  }

  /** The formation or a node's liveness changed. */
  nodesChanged(): void {
    this.#haveNodesChanged = true;
    this.wake();
  }

  /** True once after `nodesChanged`. */
  takeNodesChanged(): boolean {
    const haveChanged = this.#haveNodesChanged;
    this.#haveNodesChanged = false;
    return haveChanged;
  }

  /** Interrupts `wait`. */
  wake(): void {
    this.#wake();
  }

  /** Resolves on the next change, on `wake`, or after the timeout. */
  wait(timeoutMs: number): Promise<void> {
    if (this.#batches.length > 0 || this.#haveNodesChanged || this.#error !== undefined || this.#signal.aborted)
      return Promise.resolve();
    return new Promise((resolve) => {
      const cancel = this.#clock.schedule(timeoutMs, () => this.wake());
      this.#isWaiting = true;
      this.#wake = () => {
        this.#isWaiting = false;
        cancel();
        resolve();
      };
    });
  }

  #resume(): void {
    for (const resume of this.#paused.splice(0)) resume();
  }

  async #run(watch: Promise<void>): Promise<void> {
    try {
      await watch;
    } catch (error) {
      this.#error ??= error instanceof Error ? error : new Error(String(error));
      this.wake();
    }
  }

  async #push(batch: WatchBatch): Promise<void> {
    // One wake-up covers all revisions of this turn.
    if (this.#batches.push(batch) === 1) this.#clock.nextTurn(() => this.wake());
    if (this.#batches.length < maxWaiting || this.#signal.aborted) return;
    await new Promise<void>((resolve) => this.#paused.push(resolve));
  }

  async #followObjects(feed: ObjectFeed): Promise<void> {
    // The driver's state is current only while it waits with an empty inbox.
    const ignores = (object: CatalogObject): boolean =>
      this.#isWaiting && this.#batches.length === 0 && feed.ignores(object);
    const options = { fromRevision: feed.from, signal: this.#signal, ignores, previous: false };
    for await (const batch of feed.catalog.watch({}, options))
      if (batch.type === "changes") await this.#push({ type: "objects", changes: batch.changes });
  }

  async #followKeys(catalog: PrivateCatalog, fromRevision: Revision): Promise<void> {
    const range = { start: Uint8Array.of(0), end: Uint8Array.of(255) };
    for await (const batch of catalog.watch({ ...range, fromRevision, signal: this.#signal })) {
      if (batch.type === "events") await this.#push({ type: "keys", events: batch.events });
      if (batch.type === "reset")
        throw new FabricError("CATALOG_COMPACTED", `the history of private keys is gone (${batch.reason})`);
    }
  }
}

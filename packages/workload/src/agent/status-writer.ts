import { isDeepStrictEqual } from "node:util";
import {
  type CatalogObject,
  type Clock,
  type Logger,
  type ObjectCatalog,
  type ObjectValue,
  updateObject,
} from "@revoada/fabric";

/** How many statuses go into one transaction. */
const maxBatch = 100;

/** Pause after a write that failed, as without a quorum. */
const retryMs = 500;

/** Where the writer finds an object and what it is to become. */
export interface StatusSource {
  /** The object as it was seen last; undefined where it has gone. */
  current(uid: string): CatalogObject | undefined;
  next(uid: string, current: CatalogObject): ObjectValue;
  /** What was written: newer than what a watch has shown. */
  onWritten(uid: string, object: CatalogObject): void;
}

/** Writes the statuses of pods in batches: while one write is under way, the next batch gathers. */
export class StatusWriter {
  readonly #objects: Pick<ObjectCatalog, "get" | "write">;
  readonly #source: StatusSource;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #dirty = new Set<string>();
  #isBusy = false;
  #isClosed = false;

  constructor(
    objects: Pick<ObjectCatalog, "get" | "write">,
    source: StatusSource,
    dependencies: { readonly clock: Clock; readonly logger: Logger },
  ) {
    this.#objects = objects;
    this.#source = source;
    this.#clock = dependencies.clock;
    this.#logger = dependencies.logger;
  }

  report(uid: string): void {
    this.#dirty.add(uid);
    if (!this.#isBusy && !this.#isClosed) void this.#flush();
  }

  close(): void {
    this.#isClosed = true;
  }

  async #flush(): Promise<void> {
    this.#isBusy = true;
    // What changes in this turn goes into the same batch.
    await Promise.resolve();
    while (this.#dirty.size > 0 && !this.#isClosed) {
      const batch = [...this.#dirty].slice(0, maxBatch);
      for (const uid of batch) this.#dirty.delete(uid);
      try {
        await this.#write(batch);
      } catch (error) {
        this.#logger.warn("statuses of pods could not be written", { pods: batch.length, error });
        for (const uid of batch) this.#dirty.add(uid);
        await new Promise<void>((resolve) => this.#clock.schedule(retryMs, resolve));
      }
    }
    this.#isBusy = false;
  }

  async #write(batch: readonly string[]): Promise<void> {
    const changes = batch.flatMap((uid) => {
      const current = this.#source.current(uid);
      if (current === undefined) return [];
      const value = this.#source.next(uid, current);
      return isDeepStrictEqual(value, current.value) ? [] : [{ uid, current, value }];
    });
    if (changes.length === 0) return;
    const { succeeded, revision } = await this.#objects.write({
      expect: changes.map(({ current }) => ({ ref: current.ref, revision: current.revision })),
      writes: changes.map(({ current, value }) => ({ type: "put", ref: current.ref, value })),
    });
    if (succeeded)
      for (const { uid, current, value } of changes)
        this.#source.onWritten(uid, { ...objectLike(current), revision, value });
    else for (const { uid, current } of changes) await this.#writeOne(uid, current);
  }

  /** Somebody else changed one of them meanwhile. */
  async #writeOne(uid: string, { ref }: CatalogObject): Promise<void> {
    await updateObject(this.#objects, ref, (current) => {
      const isSame = (current?.value["metadata"] as { readonly uid?: string } | undefined)?.uid === uid;
      if (current === undefined || !isSame) return "keep";
      const value = this.#source.next(uid, current);
      return isDeepStrictEqual(value, current.value) ? "keep" : value;
    });
  }
}

/** The fields of an object that may have getters. */
function objectLike({
  ref,
  createRevision,
  lease,
}: CatalogObject): Pick<CatalogObject, "ref" | "createRevision" | "lease"> {
  return { ref, createRevision, ...(lease === undefined ? {} : { lease }) };
}

import { isDeepStrictEqual } from "node:util";
import type { CatalogObject, Clock, Logger, ObjectCatalog, ObjectValue } from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import { sleep, TaskFailures } from "@revoada/utils";

/** The most statuses in one transaction. */
const maxBatch = 100;

const retryMs = 500;

/** Provides the stored and the desired version of each pod. */
export interface StatusSource {
  /** The latest stored version; undefined after deletion. */
  current(uid: string): CatalogObject | undefined;
  next(uid: string, current: CatalogObject): ObjectValue;
  /** Called with a written version, before the watch delivers it. */
  onWritten(uid: string, object: CatalogObject): void;
}

/** Writes pod statuses in batches. The next batch accumulates while one is being written. */
export class StatusWriter {
  readonly #objects: Pick<ObjectCatalog, "get" | "write">;
  readonly #source: StatusSource;
  readonly #clock: Clock;
  readonly #failures: TaskFailures;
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
    this.#failures = new TaskFailures("failed to write pod statuses", { ...dependencies, expectedLevel: "warn" });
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
    // Lets the other changes of this turn join the batch.
    await Promise.resolve();
    while (this.#dirty.size > 0 && !this.#isClosed) {
      const batch = [...this.#dirty].slice(0, maxBatch);
      for (const uid of batch) this.#dirty.delete(uid);
      try {
        await this.#write(batch);
        this.#failures.clear();
      } catch (error) {
        this.#failures.record(error);
        for (const uid of batch) this.#dirty.add(uid);
        await sleep(retryMs, { clock: this.#clock });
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

  /** The fallback after a conflict in the batch. */
  async #writeOne(uid: string, { ref }: CatalogObject): Promise<void> {
    await updateObject(this.#objects, ref, (current) => {
      const isSame = (current?.value["metadata"] as { readonly uid?: string } | undefined)?.uid === uid;
      if (current === undefined || !isSame) return "keep";
      const value = this.#source.next(uid, current);
      return isDeepStrictEqual(value, current.value) ? "keep" : value;
    });
  }
}

/** Copies fields that may be getters, which a spread would skip. */
function objectLike({
  ref,
  createRevision,
  lease,
}: CatalogObject): Pick<CatalogObject, "ref" | "createRevision" | "lease"> {
  return { ref, createRevision, ...(lease === undefined ? {} : { lease }) };
}

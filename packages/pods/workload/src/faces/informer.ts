import type {
  CatalogObject,
  ObjectCatalog,
  ObjectChange,
  ResourceRef,
  ResourceSelector,
  Revision,
} from "@revoada/fabric";
import { matchesSelector } from "@revoada/fabric/internal";
import { mapAsync, Notifier } from "@revoada/utils";
import { refText } from "../helpers/objects.ts";
import { keepWatching, type TaskContext } from "../helpers/retry.ts";
import { TimeSlice } from "./time-slice.ts";

/** Receives the changes of one revision, or the differences found by listing again. The cache already includes them. */
export type InformerListener = (changes: readonly ObjectChange[], revision: Revision) => void;

/** A served face's context and a controller's context both fit. */
export interface InformerContext extends TaskContext {
  readonly objects: Pick<ObjectCatalog, "list" | "watch">;
}

/** Where an informer gets its objects, if not straight from the catalog. */
export interface InformerSource {
  /** Names it in the log. */
  readonly name: string;
  /** All objects at one revision. */
  list(): Promise<{ readonly revision: Revision; readonly items: readonly CatalogObject[] }>;
  /** The changes after a revision. If it ends or fails, the informer lists again. */
  watch(after: Revision): AsyncIterable<{ readonly revision: Revision; readonly changes: readonly ObjectChange[] }>;
}

function catalogSource({ objects, signal }: InformerContext, selectors: readonly ResourceSelector[]): InformerSource {
  const selects = (change: ObjectChange): boolean =>
    selectors.some((selector) => matchesSelector(selector, changedRef(change)));
  return {
    name: "the catalog",
    async list() {
      const { revision } = await objects.list({}, { limit: 1, count: false, signal });
      const pages = await Promise.all(selectors.map((selector) => objects.list(selector, { revision, signal })));
      return { revision, items: pages.flatMap(({ items }) => items) };
    },
    // One watch over all objects keeps the selectors in step. Values are decoded only when they are read.
    watch: (after) =>
      mapAsync(
        objects.watch({}, { fromRevision: (after + 1) as Revision, signal, within: selectors, previous: false }),
        (batch) => ({
          revision: batch.revision,
          changes: batch.type === "changes" ? batch.changes.filter(selects) : [],
        }),
      ),
  };
}

/**
 * Caches the objects that match any of several selectors, consistently at one revision, until the context's signal aborts.
 *
 * @example
 * ```ts
 * const informer = new Informer(context, [{ group: "example.dev" }, { kind: "Pod" }]);
 * informer.onChange((changes) => queue.add("all"));
 * await informer.synced();
 * ```
 */
export class Informer {
  readonly #context: TaskContext;
  readonly #source: InformerSource;
  /** By kind and `refText`. */
  readonly #objects = new Map<string, Map<string, CatalogObject>>();
  readonly #listeners = new Set<InformerListener>();
  readonly #indexes: ((change: ObjectChange) => void)[] = [];
  readonly #advanced = new Notifier();
  readonly #prepare: ((object: CatalogObject) => void) | undefined;
  readonly #accepts: (object: CatalogObject) => boolean;
  /** The revisions of the objects that were not accepted, by `refText`. */
  readonly #skipped = new Map<string, Revision>();
  #revision = -1;
  #listedAt = 0;

  /**
   * Listeners get a whole list in one call. `prepare` is called before that for each of its changed objects, in time slices, so that decoding a large
   * list does not block the event loop. It must not throw.
   *
   * An object that `accepts` refuses is left out, as if it had been deleted. See `InvalidObjects`.
   */
  constructor(
    context: InformerContext,
    selectors: readonly ResourceSelector[],
    prepare?: (object: CatalogObject) => void,
    accepts?: (object: CatalogObject) => boolean,
  );
  /** Caches the objects of another source. */
  constructor(context: TaskContext, source: InformerSource);
  constructor(
    context: TaskContext,
    source: InformerSource | readonly ResourceSelector[],
    prepare?: (object: CatalogObject) => void,
    accepts: (object: CatalogObject) => boolean = () => true,
  ) {
    this.#accepts = accepts;
    this.#prepare = prepare;
    this.#context = context;
    this.#source = "watch" in source ? source : catalogSource(context as InformerContext, source);
    void keepWatching(`failed to watch ${this.#source.name}`, context, () => this.#listAndWatch());
  }

  /** The revision of the cache; -1 before the first list. */
  get revision(): number {
    return this.#revision;
  }

  /** The revision of the last list. The cache has seen every change since, and maybe not those before. */
  get listedAt(): number {
    return this.#listedAt;
  }

  get(ref: ResourceRef): CatalogObject | undefined {
    return this.#objects.get(ref.kind)?.get(refText(ref));
  }

  /** The revision that a write must expect, also of an object that was left out; 0 if there is none. */
  revisionOf(ref: ResourceRef): Revision | 0 {
    return this.get(ref)?.revision ?? this.#skipped.get(refText(ref)) ?? 0;
  }

  /** The cached objects that match, in no particular order. */
  list(selector: ResourceSelector = {}): readonly CatalogObject[] {
    const kinds = selector.kind === undefined ? [...this.#objects.keys()] : [selector.kind];
    return kinds.flatMap((kind) => [...this.ofKind(kind)].filter(({ ref }) => matchesSelector(selector, ref)));
  }

  /** The cached objects of a kind, without a copy. */
  ofKind(kind: string): Iterable<CatalogObject> {
    return this.#objects.get(kind)?.values() ?? [];
  }

  /** Keeps an index, and returns its lookup. It is updated before listeners are called. `keysOf` must not throw. */
  groupBy(keysOf: (object: CatalogObject) => readonly string[]): (key: string) => readonly CatalogObject[] {
    const groups = new Map<string, Set<CatalogObject>>();
    const add = (object: CatalogObject): void => {
      for (const key of keysOf(object)) groups.getOrInsert(key, new Set()).add(object);
    };
    const remove = (object: CatalogObject): void => {
      for (const key of keysOf(object)) {
        const group = groups.get(key);
        if (group?.delete(object) === true && group.size === 0) groups.delete(key);
      }
    };
    this.list().forEach(add);
    this.#indexes.push((change) => {
      if (change.previous !== undefined) remove(change.previous);
      if (change.type === "put") add(change.object);
    });
    return (key) => [...(groups.get(key) ?? [])];
  }

  /** Subscribes until the returned function is called. The first list arrives as puts. */
  onChange(listener: InformerListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Resolves after the first list, and once the cache includes the write at `revision`. Rejects when the signal aborts, by default the informer's. */
  synced(revision = 0, signal: AbortSignal = this.#context.signal): Promise<void> {
    return this.#advanced.until(() => this.#revision >= revision, signal);
  }

  async #listAndWatch(): Promise<void> {
    for await (const { changes, revision } of this.#source.watch(await this.#list())) {
      const screened = changes.map((change) => this.#screen(change));
      this.#apply(screened, revision);
    }
  }

  async #list(): Promise<Revision> {
    const { revision, items } = await this.#source.list();
    const listed = new Map(items.map((object) => [refText(object.ref), object]));
    const changes: ObjectChange[] = [];
    for (const ofKind of this.#objects.values())
      for (const [key, { ref }] of ofKind) if (!listed.has(key)) changes.push({ type: "delete", ref, revision });
    for (const key of this.#skipped.keys()) if (!listed.has(key)) this.#skipped.delete(key);
    const slice = new TimeSlice(this.#context.clock);
    for (const [key, object] of listed) {
      if (this.#objects.get(object.ref.kind)?.get(key)?.revision === object.revision) continue;
      changes.push(this.#screen({ type: "put", object }));
      this.#prepare?.(object);
      await slice.pause();
      this.#context.signal.throwIfAborted();
    }
    this.#listedAt = revision;
    this.#apply(changes, revision);
    return revision;
  }

  /** Turns the put of an object that is not accepted into a deletion. */
  #screen(change: ObjectChange): ObjectChange {
    if (this.#skipped.size > 0) this.#skipped.delete(refText(changedRef(change)));
    if (change.type === "delete" || this.#accepts(change.object)) return change;
    const { ref, revision } = change.object;
    this.#skipped.set(refText(ref), revision);
    return { type: "delete", ref, revision };
  }

  #apply(changes: readonly ObjectChange[], revision: Revision): void {
    const applied = changes.map((change) => {
      const ref = changedRef(change);
      const key = refText(ref);
      const ofKind = this.#objects.get(ref.kind) ?? new Map<string, CatalogObject>();
      const previous = ofKind.get(key);
      if (change.type === "put") this.#objects.set(ref.kind, ofKind.set(key, change.object));
      else ofKind.delete(key);
      return previous === undefined ? change : { ...change, previous };
    });
    for (const update of this.#indexes) applied.forEach(update);
    this.#revision = revision;
    this.#advanced.notify();
    if (applied.length === 0) return;
    for (const listener of this.#listeners) {
      try {
        listener(applied, revision);
      } catch (error) {
        this.#context.logger.error("informer listener failed", { error });
      }
    }
  }
}

/** The object that a change concerns. */
export function changedRef(change: ObjectChange): ResourceRef {
  return change.type === "put" ? change.object.ref : change.ref;
}

import { EventEmitter, once } from "node:events";
import { formatResourceRef, type Logger, type ResourceRef, type Revision } from "@revoada/fabric";
import { changedRef, keepWatching, type TaskContext } from "@revoada/workload";
import type { KubeObject } from "../api/object.ts";
import type { Kind } from "../kinds/kind.ts";
import type { Store } from "./store.ts";

/** A change of an object. `object` is absent for a deletion. */
export interface Notice {
  readonly ref: ResourceRef;
  readonly object?: KubeObject;
  readonly previous?: KubeObject;
}

/** The objects with a key in an index. */
export type Lookup = (key: string) => readonly KubeObject[];

/** An in-memory cache of one kind, updated by a watch. */
export class Informer {
  readonly kind: Kind;
  readonly #store: Store;
  readonly #logger: Logger;
  readonly #objects = new Map<string, { readonly ref: ResourceRef; readonly object: KubeObject }>();
  readonly #listeners = new Set<(notice: Notice) => void>();
  readonly #ready = Promise.withResolvers<void>();
  readonly #indexes: ((notice: Notice) => void)[] = [];
  readonly #progress = new EventEmitter().setMaxListeners(0);
  #revision = 0;
  #byNamespace: Lookup | undefined;

  constructor(kind: Kind, store: Store, options: TaskContext) {
    this.kind = kind;
    this.#store = store;
    this.#logger = options.logger;
    void keepWatching(`failed to watch ${kind.plural}`, options, () => this.#listAndWatch(options.signal)).then(
      this.#ready.resolve,
    );
  }

  /** Resolves after the first list, or when the informer is stopped. */
  get ready(): Promise<void> {
    return this.#ready.promise;
  }

  /** Resolves once the cache includes a revision. If that revision changed no object of this kind, this waits for a progress notification. */
  async synced(revision: number, signal: AbortSignal): Promise<void> {
    while (this.#revision < revision) await once(this.#progress, "revision", { signal });
  }

  *all(): Generator<KubeObject, void, undefined> {
    for (const { object } of this.#objects.values()) yield object;
  }

  inNamespace(namespace: string): readonly KubeObject[] {
    this.#byNamespace ??= this.groupBy(({ metadata }) =>
      metadata.namespace === undefined ? [] : [metadata.namespace],
    );
    return this.#byNamespace(namespace);
  }

  /** Keeps an index of the objects by their keys, and returns its lookup. The index is updated before listeners are called. */
  groupBy(keysOf: (object: KubeObject) => readonly string[]): Lookup {
    const groups = new Map<string, Map<string, KubeObject>>();
    const update = ({ ref, object, previous }: Notice): void => {
      const keys = object === undefined ? [] : keysOf(object);
      for (const key of previous === undefined ? [] : keysOf(previous)) {
        const left = keys.includes(key) ? undefined : groups.get(key);
        if (left?.delete(keyOf(ref)) === true && left.size === 0) groups.delete(key);
      }
      if (object === undefined) return;
      for (const key of keys)
        groups.set(key, (groups.get(key) ?? new Map<string, KubeObject>()).set(keyOf(ref), object));
    };
    this.#objects.forEach(update);
    this.#indexes.push(update);
    return (key) => [...(groups.get(key)?.values() ?? [])];
  }

  get(namespace: string, name: string): KubeObject | undefined {
    return this.#objects.get(`${namespace}/${name}`)?.object;
  }

  /** Calls `listener` for the current objects and for each change, until the returned function is called. */
  onChange(listener: (notice: Notice) => void): () => void {
    for (const { ref, object } of this.#objects.values()) listener({ ref, object });
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async #listAndWatch(signal: AbortSignal): Promise<void> {
    const listed = await this.#load(signal);
    this.#advance(listed);
    this.#ready.resolve();
    for await (const { changes, revision } of this.#store.follow(this.kind, listed, signal)) {
      for (const change of changes) {
        const object = change.type === "put" ? this.#store.listable.present(this.kind, change.object) : undefined;
        if (object === undefined) this.#remove(changedRef(change));
        else this.#put(changedRef(change), object);
      }
      this.#advance(revision);
    }
  }

  #advance(revision: Revision): void {
    this.#revision = revision;
    this.#progress.emit("revision");
  }

  /** Lists all objects and notifies listeners of the differences. */
  async #load(signal: AbortSignal): Promise<Revision> {
    const { revision, objects } = await this.#store.list(this.kind, signal);
    const gone = new Set(this.#objects.keys());
    for (const { ref, object } of objects) {
      gone.delete(keyOf(ref));
      this.#put(ref, object);
    }
    for (const key of gone) this.#remove((this.#objects.get(key) as { readonly ref: ResourceRef }).ref);
    return revision;
  }

  #put(ref: ResourceRef, object: KubeObject): void {
    const previous = this.#objects.get(keyOf(ref))?.object;
    if (previous?.metadata.resourceVersion === object.metadata.resourceVersion) return;
    this.#objects.set(keyOf(ref), { ref, object });
    this.#notify({ ref, object, ...(previous === undefined ? {} : { previous }) });
  }

  #remove(ref: ResourceRef): void {
    const previous = this.#objects.get(keyOf(ref))?.object;
    if (previous === undefined) return;
    this.#objects.delete(keyOf(ref));
    this.#notify({ ref, previous });
  }

  #notify(notice: Notice): void {
    for (const listener of [...this.#indexes, ...this.#listeners]) {
      try {
        listener(notice);
      } catch (error) {
        this.#logger.error("informer listener failed", { object: formatResourceRef(notice.ref), error });
      }
    }
  }
}

function keyOf({ namespace = "", name }: ResourceRef): string {
  return `${namespace}/${name}`;
}

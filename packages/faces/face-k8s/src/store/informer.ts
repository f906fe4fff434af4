import type { CatalogObject, Logger, ObjectChange, ObjectValue, ResourceRef, Revision } from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import { ignore, mapAsync, type TaskContext } from "@revoada/utils";
import { changedRef, Informer as ObjectInformer, type InformerSource } from "@revoada/workload/controller";
import type { KubeObject } from "../api/object.ts";
import type { Kind } from "../kinds/kind.ts";
import type { Store } from "./store.ts";

/** A change of an object. `object` is absent for a deletion. */
export interface Notice {
  readonly ref: ResourceRef;
  readonly object?: KubeObject | undefined;
  readonly previous?: KubeObject | undefined;
}

/** The objects with a key in an index. */
export type Lookup = (key: string) => readonly KubeObject[];

/** Lists and watches a kind as the API presents it. An object that cannot be presented counts as deleted. */
function sourceOf(kind: Kind, store: Store, signal: AbortSignal): InformerSource {
  const present = (item: CatalogObject): CatalogObject | undefined => {
    const value = store.listable.present(kind, item) as ObjectValue | undefined;
    return value && { ref: item.ref, revision: item.revision, createRevision: item.createRevision, value };
  };
  return {
    name: kind.plural,
    async list() {
      const items: CatalogObject[] = [];
      let revision = 0 as Revision;
      for await (const page of store.pages(kind, { namespace: "" }, { signal })) {
        items.push(...page.items.flatMap((item) => present(item) ?? []));
        ({ revision } = page);
      }
      return { revision, items };
    },
    watch: (after) =>
      mapAsync(store.follow(kind, after, signal), ({ changes, revision }) => ({
        revision,
        changes: changes.map((change): ObjectChange => {
          const object = change.type === "put" ? present(change.object) : undefined;
          return object === undefined ? { type: "delete", ref: changedRef(change), revision } : { type: "put", object };
        }),
      })),
  };
}

const objectOf = ({ value }: CatalogObject): KubeObject => value as KubeObject;

/** The cached objects of one kind. */
export class Informer {
  readonly kind: Kind;
  /** Resolves after the first list, or when the informer is stopped. */
  readonly ready: Promise<void>;
  readonly #cache: ObjectInformer;
  readonly #logger: Logger;
  #byNamespace: Lookup | undefined;

  constructor(kind: Kind, store: Store, context: TaskContext) {
    this.kind = kind;
    this.#logger = context.logger;
    this.#cache = new ObjectInformer(context, sourceOf(kind, store, context.signal));
    this.ready = this.#cache.synced().catch(ignore("the informer was stopped"));
  }

  /** Resolves once the cache includes a revision. If that revision changed no object of this kind, this waits for a progress notification. */
  synced(revision: number, signal: AbortSignal): Promise<void> {
    return this.#cache.synced(revision, signal);
  }

  *all(): Generator<KubeObject, void, undefined> {
    for (const item of this.#cache.ofKind(this.kind.kind)) yield objectOf(item);
  }

  inNamespace(namespace: string): readonly KubeObject[] {
    this.#byNamespace ??= this.groupBy(({ metadata }) =>
      metadata.namespace === undefined ? [] : [metadata.namespace],
    );
    return this.#byNamespace(namespace);
  }

  /** Keeps an index of the objects by their keys, and returns its lookup. The index is updated before listeners are called. */
  groupBy(keysOf: (object: KubeObject) => readonly string[]): Lookup {
    const lookup = this.#cache.groupBy((item) => this.#guarded(item.ref, () => keysOf(objectOf(item))) ?? []);
    return (key) => lookup(key).map(objectOf);
  }

  get(namespace: string, name: string): KubeObject | undefined {
    const item = this.#cache.get({ group: this.kind.storageGroup, kind: this.kind.kind, namespace, name });
    return item && objectOf(item);
  }

  /** Calls `listener` for the current objects and for each change, until the returned function is called. */
  onChange(listener: (notice: Notice) => void): () => void {
    for (const item of this.#cache.ofKind(this.kind.kind)) listener({ ref: item.ref, object: objectOf(item) });
    return this.#cache.onChange((changes) => {
      for (const change of changes) {
        const ref = changedRef(change);
        const object = change.type === "put" ? objectOf(change.object) : undefined;
        const previous = change.previous && objectOf(change.previous);
        if (object !== previous) this.#guarded(ref, () => listener({ ref, object, previous }));
      }
    });
  }

  /** One malformed object must not hide the changes of the others. */
  #guarded<Result>(ref: ResourceRef, work: () => Result): Result | undefined {
    try {
      return work();
    } catch (error) {
      this.#logger.error("informer listener failed", { object: formatResourceRef(ref), error });
      return undefined;
    }
  }
}

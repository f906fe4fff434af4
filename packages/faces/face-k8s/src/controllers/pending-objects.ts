import type { CatalogObject, FaceControllerContext, Revision } from "@revoada/fabric";
import { keepWatching } from "@revoada/utils";
import { WorkQueue } from "@revoada/workload/controller";
import type { Kind } from "../kinds/kind.ts";
import type { Found, Store } from "../store/store.ts";

const recheckMs = 1_000;

/** A controller for the few objects of a kind that need one step to be complete. */
export interface Completion {
  readonly kind: Kind;
  isPending(object: unknown): boolean;
  /** May resolve with the delay before the next attempt. */
  complete(found: Found): Promise<number | void>;
  /** Called with `NAMESPACE/NAME` of an object that was pending, and needs nothing more from this server. */
  forget?(key: string): void;
  /** Calls `listener` when unchanged objects may have become pending. */
  onOutdated?(listener: () => void): void;
}

/** Runs a {@link Completion} while `isResponsible` holds, without caching the kind. */
export function completePending(
  store: Store,
  context: FaceControllerContext,
  completion: Completion,
  isResponsible: () => boolean,
): void {
  const { objects, signal } = context;
  const { kind } = completion;
  const queue = new WorkQueue(context, async (key) => {
    const [namespace = "", name = ""] = key.split("/");
    const found = await store.get(kind, namespace, name, { signal });
    const isPending = found !== undefined && completion.isPending(found.object);
    if (isPending && isResponsible()) return completion.complete(found);
    completion.forget?.(key);
    return isPending ? recheckMs : undefined;
  });
  const consider = (object: CatalogObject): void => {
    try {
      if (completion.isPending(object.value)) queue.add(`${object.ref.namespace}/${object.ref.name}`);
    } catch {
      // An object that cannot be decoded or decrypted must not block the others.
    }
  };
  const scan = async (): Promise<Revision> => {
    const { revision, items } = await store.snapshot(kind, "", { signal });
    items.forEach(consider);
    return revision;
  };
  const rescans = new WorkQueue(context, async () => {
    await scan();
  });
  completion.onOutdated?.(() => rescans.add(kind.plural));
  void keepWatching(`failed to watch ${kind.plural}`, context, async () => {
    const listed = await scan();
    for await (const batch of objects.watch(
      { group: kind.group, kind: kind.kind },
      { fromRevision: (listed + 1) as Revision, signal },
    ))
      if (batch.type === "changes")
        for (const change of batch.changes) if (change.type === "put") consider(change.object);
  });
}

/** Lets a request take effect only while its operation has the lease of a Compose project. */
import type { Revision } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import { fenceParameter, projectLeaseRef } from "@revoada/workload/internal/objects";
import { textAt } from "../api/object.ts";
import { badRequest, conflict } from "../api/status.ts";
import type { Exchange } from "../http/exchange.ts";
import { builtinKind } from "../kinds/builtin.ts";
import { resourceName } from "../kinds/kind.ts";
import type { Freshness, Precondition, Store, StoreWrite } from "../store/store.ts";
import { commitWithShared } from "./shared-state.ts";

/** The operation on whose behalf a request is made. The project need not be the namespace of the request. */
export interface ProjectFence {
  readonly namespace: string;
  readonly id: string;
}

/** Reads the fence of a request, if it has one. Throws a 400. */
export function fenceOf(query: URLSearchParams): ProjectFence | undefined {
  const text = query.get(fenceParameter);
  if (text === null) return undefined;
  const [, namespace, id] = /^([a-z\d-]{1,63})\/([\w-]{1,64})$/.exec(text) ?? [];
  if (namespace !== undefined && id !== undefined) return { namespace, id };
  throw badRequest(`${fenceParameter}: expected NAMESPACE/ID, got ${JSON.stringify(text)}`);
}

const leases = () => builtinKind("coordination.k8s.io", "Lease");

/** The refusal does not name the holder, because the user may have no rights in that namespace. */
async function requireHeld(
  store: Store,
  { namespace, id }: ProjectFence,
  freshness: Freshness,
  signal: AbortSignal,
): Promise<Precondition> {
  const { name } = projectLeaseRef(namespace);
  const stored = await store.stored(leases(), namespace, name, { freshness, signal });
  if (stored !== undefined && textAt(stored.value, "spec", "holderIdentity") === id)
    return { ref: stored.ref, revision: stored.revision };
  throw conflict(resourceName(leases()), name, `the operation ${id} no longer has the project ${namespace}`);
}

/** As {@link Store.write}, but the transaction also expects the lease of `fence`. Rejects with a 409 once that is lost. */
export function fencedWrite(
  store: Store,
  { fence, signal }: { readonly fence?: ProjectFence | undefined; readonly signal: AbortSignal },
  writes: readonly StoreWrite[],
  preconditions: readonly Precondition[] = [],
): Promise<Revision | undefined> {
  if (fence === undefined) return store.write(writes, signal, preconditions);
  return commitWithShared(
    async (freshness): Promise<readonly Precondition[]> => {
      const reading = requireHeld(store, fence, freshness, signal);
      // This replica may not have seen the lease yet.
      return [await (freshness === "any" ? reading.catch(() => requireHeld(store, fence, "newest", signal)) : reading)];
    },
    (held) => store.write(writes, signal, [...preconditions, ...held]),
  );
}

/** Refuses a stream to a container whose operation has lost its lease, and cuts it off if that happens later. */
export async function fenceStream(store: Store, exchange: Exchange): Promise<void> {
  const fence = fenceOf(exchange.query);
  if (fence === undefined) return;
  const { signal } = exchange;
  const { namespace } = fence;
  const { name } = projectLeaseRef(namespace);
  await requireHeld(store, fence, "newest", signal);
  const watch = async (): Promise<void> => {
    const changes = store.follow(leases(), store.revision(), signal, { namespace, name });
    await requireHeld(store, fence, "any", signal);
    for await (const _ of changes) await requireHeld(store, fence, "any", signal);
  };
  void watch()
    .catch(ignore("the lease is lost, or nobody can tell"))
    .then(() => signal.aborted || exchange.closeSocket());
}

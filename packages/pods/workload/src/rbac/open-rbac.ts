import type { CatalogObject, ServedFaceContext } from "@revoada/fabric";
import { uidOf } from "../driver/derived-uid.ts";
import { Informer, type InformerContext } from "../faces/informer.ts";
import { isDecodable } from "../faces/invalid-objects.ts";
import { Authenticator, type BoundObjectLookup } from "./authenticator.ts";
import { Authorizer } from "./authorizer.ts";

const group = "rbac.authorization.k8s.io";

/** Who a request is from, and what that user may do. */
export interface Rbac {
  readonly authenticator: Authenticator;
  readonly authorizer: Authorizer;
}

const valuesOf = (objects: Iterable<CatalogObject>): readonly object[] => Array.from(objects, ({ value }) => value);

/**
 * Follows the cluster's roles, bindings and revocations until the signal aborts. Without a quorum, it decides by what a replica last knew.
 * A node with a worker token may not read roles.
 */
export async function openRbac(
  context: Pick<ServedFaceContext, "objects" | "access" | "clock" | "logger" | "signal">,
): Promise<Rbac> {
  const { objects, access, clock, logger, signal } = context;
  const stale: InformerContext["objects"] = {
    list: (selector, options) => objects.list(selector, { ...options, consistency: "stale" }),
    watch: (selector, options) => objects.watch(selector, options),
  };
  const cache = new Informer({ objects: stale, clock, logger, signal }, [{ group }], undefined, isDecodable);
  const bindings = cache.groupBy(({ ref }) => (ref.kind === "RoleBinding" ? [ref.namespace ?? ""] : []));
  await cache.synced();
  const find: BoundObjectLookup = async (kind, namespace, name) => {
    const ref = { kind, namespace, name };
    // The object of a new token may not have reached the replica yet.
    const found = (await objects.get(ref, { consistency: "stale", signal })) ?? (await objects.get(ref, { signal }));
    return found && { metadata: { uid: uidOf(found) } };
  };
  const authenticator = new Authenticator(access, find, () => clock.wallMs());
  const unsubscribe = access.onChange?.(() => authenticator.forget());
  signal.addEventListener("abort", () => unsubscribe?.());
  const authorizer = new Authorizer({
    role: (kind, namespace, name) => cache.get({ group, kind, name, ...(kind === "Role" && { namespace }) })?.value,
    clusterBindings: () => valuesOf(cache.ofKind("ClusterRoleBinding")),
    bindings: (namespace) => valuesOf(bindings(namespace)),
  });
  return { authenticator, authorizer };
}

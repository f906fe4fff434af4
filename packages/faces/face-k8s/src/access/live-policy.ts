import type { Policy } from "@revoada/workload/internal/controller";
import type { Informer } from "../store/informer.ts";

export interface PolicyInformers {
  readonly roles: Informer;
  readonly clusterRoles: Informer;
  readonly bindings: Informer;
  readonly clusterBindings: Informer;
}

/** A policy backed by informers. */
export function livePolicy({ roles, clusterRoles, bindings, clusterBindings }: PolicyInformers): Policy {
  return {
    role: (kind, namespace, name) => (kind === "Role" ? roles.get(namespace, name) : clusterRoles.get("", name)),
    clusterBindings: () => clusterBindings.all(),
    bindings: (namespace) => bindings.inNamespace(namespace),
  };
}

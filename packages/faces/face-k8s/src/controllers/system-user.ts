import { serviceAccountUser, type User } from "@revoada/workload/internal/controller";
import type { WriteOptions } from "../api/options.ts";
import type { Kind } from "../kinds/kind.ts";
import type { WriteTarget } from "../write/target.ts";

/** The controllers that are service accounts in Kubernetes. The others are parts of its API server. */
const accounts: Readonly<Record<string, string>> = {
  "clusterrole-aggregation-controller": "clusterrole-aggregation-controller",
  csrsigning: "certificate-controller",
  "token-controller": "system:kube-controller-manager",
};

/** The user of a service account in `kube-system`, or the user of this name if it starts with `system:`. */
export function controllerUser(account: string): User {
  if (account.startsWith("system:")) return { name: account, groups: ["system:authenticated"] };
  return serviceAccountUser("kube-system", account);
}

/** The user that a controller of the API server writes as. Its rights come from `system:masters`, which no binding can take away. */
function systemUser(controller: string): User {
  const { name, groups } = controllerUser(accounts[controller] ?? "system:apiserver");
  return { name, groups: [...groups, "system:masters"] };
}

export function controllerTarget(
  controller: string,
  kind: Kind,
  object: { readonly namespace?: string | undefined; readonly name: string },
  signal: AbortSignal,
  subresource = "",
): WriteTarget {
  return {
    kind,
    namespace: object.namespace ?? "",
    name: object.name,
    subresource,
    user: systemUser(controller),
    signal,
    warn: () => undefined,
  };
}

export function controllerOptions(controller: string): WriteOptions {
  return { isDryRun: false, fieldManager: controller, fieldValidation: "Ignore", force: false };
}

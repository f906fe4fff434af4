import type { User } from "@revoada/workload/rbac";
import type { WriteOptions } from "../api/options.ts";
import type { Kind } from "../kinds/kind.ts";
import type { WriteTarget } from "../write/target.ts";

/** The user that a controller writes as. */
function systemUser(controller: string): User {
  return { name: `system:controller:${controller}`, groups: ["system:masters", "system:authenticated"] };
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

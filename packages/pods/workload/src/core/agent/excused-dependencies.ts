/** Docker orders services only within a command. So a service of a Compose project does not wait for one that nothing will start. */
import type { ResourceRef } from "@revoada/fabric";
import type { StartDependency } from "../../contract/docker-options.ts";
import { isAtRest } from "../../contract/endings.ts";
import type { Deployment } from "../../types/apps.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";

/** That of `@revoada/compose`, in whose projects a service's Service and workload have one name. */
const projectLabel = "compose.revoada.dev/project";

/** The Service and the Deployment that {@link excuses} needs. Undefined for a pod that waits in any case. */
export function excusingRefs(
  { metadata: { labels, namespace = "default" } }: Pod,
  { name }: StartDependency,
): readonly [service: ResourceRef, deployment: ResourceRef] | undefined {
  if (labels?.[projectLabel] === undefined) return undefined;
  return [
    { kind: "Service", namespace, name },
    { group: "apps", kind: "Deployment", namespace, name },
  ];
}

/** True if the dependency was removed, is stopped, or has ended. A missing workload says nothing: it may be about to be written. */
export function excuses(service: KubernetesObject | undefined, deployment: Deployment | undefined): boolean {
  return service === undefined || (deployment !== undefined && isAtRest(deployment));
}

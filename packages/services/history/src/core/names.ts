/** The names that `@revoada/compose` gives to a project's objects. They cannot change: see ADR 0092. */
import type { KubernetesObject } from "@revoada/workload/objects";

const projectLabel = "compose.revoada.dev/project";
const serviceLabel = "compose.revoada.dev/service";
/** On a workload: a JSON map of the service in each container. */
export const servicesAnnotation = "compose.revoada.dev/services";
/** The ConfigMap with the project's settings and the places of its data. */
export const recordName = "revoada-compose";
export const mainClaim = "data";

export function isOfProject({ metadata }: KubernetesObject): boolean {
  return metadata.labels?.[projectLabel] === metadata.namespace;
}

export function isRecord({ kind, metadata }: KubernetesObject): boolean {
  return kind === "ConfigMap" && metadata.name === recordName;
}

export function serviceOf({ metadata }: KubernetesObject): string {
  return metadata.labels?.[serviceLabel] ?? metadata.name;
}

/** Names an object within its project, also in messages. */
export function keyOf({ kind, metadata }: KubernetesObject): string {
  return `${kind} ${metadata.name}`;
}

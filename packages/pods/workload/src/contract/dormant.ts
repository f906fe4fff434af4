import { canonicalText, nameHash } from "../helpers/canonical.ts";
import type { KubernetesObject } from "../types/meta.ts";

/** Marks objects stored by a version without workload support. Holds a hash of their content. */
export const dormantAnnotation: string = "revoada.dev/dormant";

/** Removes the dormant annotation. */
export function awakened<Type extends KubernetesObject>(object: Type): Type {
  const { [dormantAnnotation]: mark, ...annotations } = object.metadata.annotations ?? {};
  return mark === undefined ? object : { ...object, metadata: { ...object.metadata, annotations } };
}

function hashOf(object: KubernetesObject): string {
  return nameHash(canonicalText({ ...awakened(object) }));
}

/** Adds the dormant annotation. */
export function dormant<Type extends KubernetesObject>(object: Type): Type {
  const annotations = { ...object.metadata.annotations, [dormantAnnotation]: hashOf(object) };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

/**
 * True if the object is marked dormant and unchanged since. Applying it again either removes the mark or changes the
 * hash.
 */
export function isDormant(object: KubernetesObject): boolean {
  const mark = object.metadata.annotations?.[dormantAnnotation];
  return mark !== undefined && mark === hashOf(object);
}

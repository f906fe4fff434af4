import type { ResourceRef } from "@revoada/fabric";
import { refOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";

/** Such as `Pod` or `apps/Deployment`. */
export function kindOfRef({ group, kind }: ResourceRef): string {
  return group ? `${group}/${kind}` : kind;
}

export function kindOf(object: KubernetesObject): string {
  return kindOfRef(refOf(object));
}

export function selectorOf(kind: string): { readonly group: string; readonly kind: string } {
  const at = kind.indexOf("/");
  return { group: kind.slice(0, Math.max(0, at)), kind: kind.slice(at + 1) };
}

/** `namespace/name`, or the name of an object without a namespace. */
export function nameOf({ metadata: { namespace, name } }: KubernetesObject): string {
  return namespace === undefined ? name : `${namespace}/${name}`;
}

/** The objects of a kind, by {@link nameOf}. */
export function ofKind<T extends KubernetesObject>(
  objects: readonly KubernetesObject[],
  kind: string,
): ReadonlyMap<string, T> {
  return new Map(objects.filter((one) => kindOf(one) === kind).map((one) => [nameOf(one), one as T]));
}

/** The first few of a list, for a note. */
export function someOf(names: readonly string[]): string {
  const shown = names.slice(0, 5);
  return shown.join(", ") + (names.length > shown.length ? ` and ${names.length - shown.length} more` : "");
}

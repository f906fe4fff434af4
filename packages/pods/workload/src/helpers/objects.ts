import type { CatalogObject, ObjectValue, ResourceRef } from "@revoada/fabric";
import type { KubernetesObject, ObjectReference, OwnerReference } from "../types/meta.ts";
import { timeOf } from "./time.ts";

/** The group of an API version: `apps` for `apps/v1`, undefined for `v1`. */
export function groupOf(apiVersion: string): string | undefined {
  const slash = apiVersion.indexOf("/");
  return slash < 0 ? undefined : apiVersion.slice(0, slash);
}

/** The resource of a built-in kind, such as `networkpolicies`. */
export function pluralOf(kind: string): string {
  const name = kind.toLowerCase();
  if (name.endsWith("s")) return name.endsWith("ss") ? `${name}es` : name;
  return /[^aeiou]y$/.test(name) ? `${name.slice(0, -1)}ies` : `${name}s`;
}

/** The catalog reference of an object. */
export function refOf(object: KubernetesObject): ResourceRef {
  const { name, namespace } = object.metadata;
  return refTo(object, name, namespace);
}

/** The catalog reference for a kind, name and namespace. */
export function refTo(
  of: { readonly apiVersion: string; readonly kind: string },
  name: string,
  namespace: string | undefined,
): ResourceRef {
  const group = groupOf(of.apiVersion);
  return {
    ...(group === undefined ? {} : { group }),
    kind: of.kind,
    ...(namespace === undefined || namespace === "" ? {} : { namespace }),
    name,
  };
}

/** A map key such as `apps/Deployment/shop/web`. */
export function refText(ref: ResourceRef): string {
  return `${ref.group ?? ""}/${ref.kind}/${ref.namespace ?? ""}/${ref.name}`;
}

/** Casts a stored object to `Type` and fills in its kind, name and namespace. Does not validate it. */
export function objectOf<Type extends KubernetesObject>({ ref, value }: Pick<CatalogObject, "ref" | "value">): Type {
  const { apiVersion, metadata, ...rest } = value;
  // With the version of another group, the object would be written back under another key.
  const isOwnVersion = typeof apiVersion === "string" && groupOf(apiVersion) === ref.group;
  const group = ref.group === undefined ? "" : `${ref.group}/`;
  return {
    apiVersion: isOwnVersion ? apiVersion : `${group}v1`,
    ...rest,
    kind: ref.kind,
    metadata: {
      ...(metadata as object | undefined),
      name: ref.name,
      ...(ref.namespace === undefined ? {} : { namespace: ref.namespace }),
    },
  } as unknown as Type;
}

/** Casts an object to a catalog value. */
export function valueOf(object: KubernetesObject): ObjectValue {
  return object as unknown as ObjectValue;
}

/** A reference to an object as owners, events and endpoints hold it. */
export function referenceTo(object: KubernetesObject): ObjectReference {
  const { name, namespace, uid } = object.metadata;
  return {
    apiVersion: object.apiVersion,
    kind: object.kind,
    name,
    ...(namespace === undefined ? {} : { namespace }),
    ...(uid === undefined ? {} : { uid }),
  };
}

/** Makes `owner` the controller of an object. */
export function controllerReference(owner: KubernetesObject): OwnerReference {
  return {
    apiVersion: owner.apiVersion,
    kind: owner.kind,
    name: owner.metadata.name,
    uid: owner.metadata.uid ?? "",
    controller: true,
    blockOwnerDeletion: true,
  };
}

/** The owner whose controller manages this object. */
export function controllerOf(object: KubernetesObject): OwnerReference | undefined {
  return object.metadata.ownerReferences?.find(({ controller }) => controller === true);
}

/** The creation time in milliseconds since the epoch; 0 if there is none. */
export function createdMs({ metadata }: KubernetesObject): number {
  return timeOf(metadata.creationTimestamp) ?? 0;
}

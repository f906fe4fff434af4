import type { ResourceRef } from "@revoada/fabric";
import type { ResourceName } from "../api/status.ts";

/** A group, a version and a kind, as `apiVersion` and `kind` name them. */
export interface TypeName {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
}

/** A part of a resource that is served under a path of its own. */
export interface Subresource {
  readonly name: string;
  /** What is sent and answered; the resource's own type where it is absent. */
  readonly type?: TypeName;
  readonly verbs: readonly string[];
}

/** A column that is read from a path within the object, as definitions of custom resources declare them. */
export interface PrinterColumn {
  readonly name: string;
  readonly type: string;
  readonly format?: string;
  readonly description?: string;
  readonly priority?: number;
  readonly jsonPath: string;
}

/** Where a custom resource keeps its replicas, as paths such as `.spec.replicas`. */
export interface ScalePaths {
  readonly specReplicasPath: string;
  readonly statusReplicasPath: string;
  readonly labelSelectorPath?: string;
}

/** One version of one kind as it is served. Most of what the server does follows from this data alone. */
export interface Kind extends TypeName {
  /** The name of its type in the tables of `schema/`, such as `core.v1.Pod`; empty for custom resources. */
  readonly type: string;
  readonly plural: string;
  readonly singular: string;
  readonly listKind: string;
  readonly isNamespaced: boolean;
  readonly shortNames: readonly string[];
  readonly categories: readonly string[];
  readonly verbs: readonly string[];
  readonly subresources: readonly Subresource[];
  /** The group under which objects are kept, where another one serves them too. */
  readonly storageGroup: string;
  /** What clients are told whenever they use it. */
  readonly warning?: string;
  /** What the definition of a custom resource adds; absent for kinds that are built in. */
  readonly custom?: CustomKind;
}

export interface CustomKind {
  /** The name of its definition. */
  readonly definition: string;
  /** The revision of its definition. Older objects may lack newer defaults. */
  readonly revision: number;
  /** The `clientConfig` of its conversion webhook, if it has one. */
  readonly conversionWebhook?: unknown;
  readonly storageVersion: string;
  readonly columns: readonly PrinterColumn[];
  readonly scale?: ScalePaths;
  /** Paths that field selectors may use, such as `.spec.color`. */
  readonly selectableFields: readonly string[];
  /** The schema of `openAPIV3Schema`. */
  readonly schema: Readonly<Record<string, unknown>>;
}

/** `apps/v1`, or `v1` for the core group. */
export function apiVersionOf({ group, version }: Pick<TypeName, "group" | "version">): string {
  return group === "" ? version : `${group}/${version}`;
}

/** The resource as messages name it. */
export function resourceName(kind: Kind): ResourceName {
  return { group: kind.group, resource: kind.plural };
}

/** Where an object of this kind is kept. */
export function refOf(kind: Kind, namespace: string, name: string): ResourceRef {
  return {
    ...(kind.storageGroup === "" ? {} : { group: kind.storageGroup }),
    kind: kind.kind,
    ...(kind.isNamespaced ? { namespace } : {}),
    name,
  };
}

export function hasSubresource(kind: Kind, name: string): boolean {
  return kind.subresources.some((one) => one.name === name);
}

/** `deployments.apps`, or `pods` in the core group. */
export function qualifiedPlural({ plural, group }: Kind): string {
  return group === "" ? plural : `${plural}.${group}`;
}

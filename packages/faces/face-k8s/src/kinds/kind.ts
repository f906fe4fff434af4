import type { ResourceRef } from "@revoada/fabric";
import type { ResourceName } from "../api/status.ts";

/** A group, a version and a kind, as `apiVersion` and `kind` name them. */
export interface TypeName {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
}

/** A subresource, such as `status` or `log`. */
export interface Subresource {
  readonly name: string;
  /** The type of its body, if it differs from the resource's. */
  readonly type?: TypeName;
  readonly verbs: readonly string[];
}

/** An entry of a definition's `additionalPrinterColumns`. */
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

/** One served version of a kind. This data drives the generic handlers. */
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
  /** The group under which objects are stored. */
  readonly storageGroup: string;
  /** A warning sent with every response. */
  readonly warning?: string;
  /** Present for custom resources only. */
  readonly custom?: CustomKind;
}

export interface CustomKind {
  /** The name of its definition. */
  readonly definition: string;
  /** The revision of its definition. Older objects may have fields that it no longer knows. */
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
  /** The schemas of all versions, served or not, by `apiVersion`. */
  readonly schemas?: ReadonlyMap<string, Readonly<Record<string, unknown>>>;
}

/** `apps/v1`, or `v1` for the core group. */
export function apiVersionOf({ group, version }: Pick<TypeName, "group" | "version">): string {
  return group === "" ? version : `${group}/${version}`;
}

/** The resource as messages name it. */
export function resourceName(kind: Kind): ResourceName {
  return { group: kind.group, resource: kind.plural };
}

/** The catalog reference of an object. */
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

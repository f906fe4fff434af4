import type { ResourceRef } from "@revoada/fabric";
import { groupOf, pluralOf } from "../../helpers/objects.ts";
import type { KubernetesObject, OwnerReference } from "../../types/meta.ts";
import { kindKey } from "./object-index.ts";

/** Kubernetes' namespaced kinds, by group. */
const namespacedKinds: ReadonlySet<string> = new Set(
  Object.entries({
    "": `ConfigMap Endpoints Event LimitRange PersistentVolumeClaim Pod PodTemplate ReplicationController ResourceQuota
      Secret Service ServiceAccount`,
    apps: "ControllerRevision DaemonSet Deployment ReplicaSet StatefulSet",
    autoscaling: "HorizontalPodAutoscaler",
    batch: "CronJob Job",
    policy: "PodDisruptionBudget",
    "coordination.k8s.io": "Lease",
    "discovery.k8s.io": "EndpointSlice",
    "networking.k8s.io": "Ingress NetworkPolicy",
    "rbac.authorization.k8s.io": "Role RoleBinding",
    "resource.k8s.io": "ResourceClaim ResourceClaimTemplate",
    "storage.k8s.io": "CSIStorageCapacity",
  }).flatMap(([group, kinds]) => kinds.split(/\s+/).map((kind) => kindKey({ group, kind }))),
);

/** No definition can add a kind to these groups, so a reference to an unknown one is a mistake. */
const reservedGroups = new Set(["", "apps", "autoscaling", "batch", "core", "extensions", "policy"]);

/** The fields that are read from a CustomResourceDefinition or an APIService. */
interface Definition extends KubernetesObject {
  readonly spec?: {
    readonly group?: string;
    readonly service?: object;
    readonly scope?: string;
    readonly names?: { readonly kind?: string; readonly plural?: string };
    readonly versions?: readonly {
      readonly storage?: boolean;
      readonly subresources?: { readonly scale?: { readonly specReplicasPath?: string } };
    }[];
  };
}

/** True for the objects that add kinds to the Kubernetes API. */
export function definesKinds({ group }: ResourceRef): boolean {
  return group === "apiextensions.k8s.io" || group === "apiregistration.k8s.io";
}

/** What controllers need to know about the kinds of owners. Entries outlive their definitions, as dependents can. */
export class KnownKinds {
  readonly #custom = new Map<string, { readonly isNamespaced: boolean; readonly replicasPath: string | undefined }>();
  readonly #plurals = new Map<string, string>();
  /** Groups whose objects are stored by an extension server. */
  readonly #aggregated = new Set<string>();
  readonly #stored = new Set(["/Namespace", "/Node", "/PersistentVolume"]);

  /** Records a definition, and returns true if that changes {@link replicasOf}. May throw if it is malformed. */
  define({ spec = {} }: Definition): boolean {
    const { group = "", names, scope, service, versions = [] } = spec;
    if (service) this.#aggregated.add(group);
    if (names?.kind === undefined) return false;
    const key = kindKey({ group, kind: names.kind });
    if (typeof names.plural === "string") this.#plurals.set(key, names.plural);
    const before = this.#custom.get(key)?.replicasPath;
    const path = versions.find(({ storage }) => storage)?.subresources?.scale?.specReplicasPath;
    const replicasPath = typeof path === "string" ? path : undefined;
    this.#custom.set(key, { isNamespaced: scope === "Namespaced", replicasPath });
    return replicasPath !== before;
  }

  /** Records that the catalog holds a kind. `revoada apply` and faces store kinds without defining them. */
  addStored(ref: ResourceRef): void {
    this.#stored.add(kindKey(ref));
  }

  /** False if the owner may exist although it is not where the reference points. */
  canResolve(reference: OwnerReference, dependent: ResourceRef): boolean {
    const group = groupOf(reference.apiVersion) ?? "";
    const key = kindKey({ group, kind: reference.kind });
    // A cluster-scoped object cannot name its owner's namespace.
    if (this.#isNamespaced(key)) return dependent.namespace !== undefined || this.#isNamespaced(kindKey(dependent));
    if (this.#stored.has(key) || this.#custom.has(key)) return true;
    // These take their content with them, which a mistyped reference must not cause.
    const hasContent = kindKey(dependent) === "/Namespace" || definesKinds(dependent);
    return !(hasContent || reservedGroups.has(group) || this.#aggregated.has(group));
  }

  /** The name of a kind's resource in the Kubernetes API. */
  pluralOf(ref: ResourceRef): string {
    return this.#plurals.get(kindKey(ref)) ?? pluralOf(ref.kind);
  }

  /** The desired replicas of an owner; undefined if it does not state them. */
  replicasOf(owner: KubernetesObject): number | undefined {
    const key = kindKey({ group: groupOf(owner.apiVersion), kind: owner.kind });
    let value: unknown = owner;
    for (const field of (this.#custom.get(key)?.replicasPath ?? ".spec.replicas").split(".").slice(1))
      value = (value as Readonly<Record<string, unknown>> | undefined)?.[field];
    return typeof value === "number" ? value : undefined;
  }

  #isNamespaced(key: string): boolean {
    return namespacedKinds.has(key) || this.#custom.get(key)?.isNamespaced === true;
  }
}

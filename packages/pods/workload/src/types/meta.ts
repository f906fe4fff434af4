/** An integer, a percentage such as `25%`, or a port name. */
export type IntOrString = number | string;

/** An amount such as `500m`, `0.5`, `128Mi` or `1e9`; see `parseQuantity`. */
export type Quantity = string | number;

/** An owner. The object is deleted once all its owners are gone. */
export interface OwnerReference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
  /** True for the one owner whose controller manages the object. */
  readonly controller?: boolean;
  /** Makes a foreground deletion of the owner wait for this object. */
  readonly blockOwnerDeletion?: boolean;
}

/**
 * Stored metadata. `resourceVersion` is omitted: it is the catalog's revision.
 *
 * Objects from `revoada apply` lack `uid` and `creationTimestamp` until a controller adds them.
 */
export interface ObjectMeta {
  readonly name: string;
  readonly generateName?: string;
  readonly namespace?: string;
  readonly uid?: string;
  /** Rises with each change of `spec`. */
  readonly generation?: number;
  /** RFC 3339, UTC, without fractions of a second: `2026-01-31T12:00:00Z`. */
  readonly creationTimestamp?: string;
  /** The end of the grace period of a pending deletion. */
  readonly deletionTimestamp?: string;
  readonly deletionGracePeriodSeconds?: number;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly OwnerReference[];
  readonly finalizers?: readonly string[];
  readonly managedFields?: readonly unknown[];
}

/** The fields of every Kubernetes object. */
export interface KubernetesObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: ObjectMeta;
}

export interface LabelSelectorRequirement {
  readonly key: string;
  readonly operator: "In" | "NotIn" | "Exists" | "DoesNotExist";
  readonly values?: readonly string[];
}

/** A conjunction of requirements. An empty selector matches everything, an absent one nothing. */
export interface LabelSelector {
  readonly matchLabels?: Readonly<Record<string, string>>;
  readonly matchExpressions?: readonly LabelSelectorRequirement[];
}

export type ConditionStatus = "True" | "False" | "Unknown";

/** One aspect of an object's state. */
export interface Condition {
  readonly type: string;
  readonly status: ConditionStatus;
  readonly reason?: string;
  readonly message?: string;
  readonly lastTransitionTime?: string;
  readonly lastUpdateTime?: string;
  readonly lastHeartbeatTime?: string;
  readonly lastProbeTime?: string | null;
  readonly observedGeneration?: number;
}

/** Names another object, as events and endpoints do. */
export interface ObjectReference {
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly namespace?: string;
  readonly name?: string;
  readonly uid?: string;
  readonly resourceVersion?: string;
  /** The affected field, such as `spec.containers{web}`. */
  readonly fieldPath?: string;
}

export interface LocalObjectReference {
  readonly name?: string;
}

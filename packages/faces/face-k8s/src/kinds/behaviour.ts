import type { FieldReader } from "../api/field-selector.ts";
import type { KubeObject } from "../api/object.ts";

/** Kind-specific write behaviour, like a registry strategy in Kubernetes. The defaults are those of a ConfigMap. */
export interface Behaviour {
  /** Spec changes increment `metadata.generation`. */
  readonly hasGeneration?: boolean;
  /** So do changes of the annotations. */
  readonly countsAnnotations?: boolean;
  /** Updates require a resource version. */
  readonly needsVersion?: boolean;
  /** An update creates a missing object. */
  readonly createsOnUpdate?: boolean;
  /** A deletion returns the object instead of a Status. */
  readonly returnsDeleted?: boolean;
  /** Finalizers that are added on deletion. */
  readonly finalizers?: readonly string[];
  /** A deletion without a propagation policy orphans the dependents. */
  readonly orphans?: boolean;
  /** The warning for such a deletion. */
  readonly orphanWarning?: string;
  /** Field selectors besides name and namespace. */
  readonly fields?: Readonly<Record<string, FieldReader>>;
  /** Mutates a new object before validation. */
  readonly prepare?: (object: KubeObject) => void;
  /** Mutates an updated object before validation. Must not change `previous`. */
  readonly prepareUpdate?: (next: KubeObject, previous: KubeObject) => void;
  /** The same for an update of the status, at an RFC 3339 time. */
  readonly prepareStatus?: (next: KubeObject, previous: KubeObject, time: string) => void;
}

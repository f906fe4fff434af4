/** How controllers have their writes reviewed by admission policies and webhooks. */
import type { KubernetesObject } from "../types/meta.ts";

/** A request that a controller of Kubernetes would send to the API server. */
export interface WriteStep {
  readonly operation: "CREATE" | "UPDATE" | "DELETE";
  /** Empty for the object itself. */
  readonly subresource: string;
}

/** A controller's write of one object. */
export interface ControllerWrite {
  /** A service account in `kube-system`, or a user whose name starts with `system:`. */
  readonly account: string;
  /** Whom policies and webhooks see instead, if the controller only carries out their request. */
  readonly user?: { readonly name: string; readonly groups: readonly string[] } | undefined;
  /** One write can change both the spec and the status, which are two requests in Kubernetes. */
  readonly steps: readonly WriteStep[];
  /** The object as the controller wants it. For a deletion, as it is stored. */
  readonly object: KubernetesObject;
  /** The stored object and its revision; absent for a creation. */
  readonly previous?: { readonly object: KubernetesObject; readonly revision: number } | undefined;
  /** True if the name was made of `generateName`. */
  readonly isNameGenerated?: boolean;
  /** By kind: the revision that a cache must have reached to show the policies, webhooks and namespace that the controller has seen. */
  readonly revisions?: ReadonlyMap<string, number>;
}

/** The message of a refusal, or else the object if a mutation has changed it. `isOutage`: nobody has denied the write, but its review has failed. */
export type WriteOutcome =
  | { readonly refusal: string; readonly isOutage?: boolean }
  | { readonly mutated?: KubernetesObject };

import type { ResourceRef } from "@revoada/fabric";

/** A request for the token of a pod's service account. */
export interface PodTokenRequest {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly audience: string | undefined;
  readonly ttlMs: number;
}

/** What the key service asks about the pods that are bound to a node. Nodes are given by name. */
export interface BoundPods {
  /** Tells whether one of them uses a resource. With `countsMirrors`, so may a static pod, which the node has written itself. */
  isUsedOn(node: string, ref: ResourceRef, options: { readonly countsMirrors: boolean }): Promise<boolean>;
  /** Resolves with what the token of a pod says and how long it lasts, or with the reason why the node gets none. */
  grantToken(
    node: string,
    request: PodTokenRequest,
    options: { readonly countsMirrors: boolean },
  ): Promise<{ readonly claims: object; readonly ttlMs: number } | { readonly refusal: string }>;
}

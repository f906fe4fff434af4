/** A pod that may connect only to pods must not reach the outside through cluster DNS either: the name in a query can carry data. */
import type { PolicyPod } from "./pod-index.ts";
import { matches, type Policy } from "./policy.ts";

/** True if the policy limits egress, and allows none that leaves the pod network. */
export function encloses({ egress }: Policy): boolean {
  return egress?.every(({ peers }) => peers !== "all" && peers.every((peer) => "pods" in peer)) ?? false;
}

/** Policies add up, so any that leads outside opens the pod. */
export function isEnclosed(
  { namespace, labels }: Pick<PolicyPod, "namespace" | "labels">,
  policies: readonly Policy[],
): boolean {
  const own = policies.filter(
    (policy) => policy.namespace === namespace && policy.egress !== undefined && matches(policy.pods, labels),
  );
  return own.length > 0 && own.every(encloses);
}

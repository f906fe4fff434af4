import { stringifyJson } from "@revoada/utils";
import { isPodFinished } from "../../helpers/pods.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";

/** Every master holds all pods in memory, so `replicas`, `parallelism` and `completions` need a bound. */
const maxPods = 10_000;
const maxBytes = 64 * 1024 * 1024;

const limits = new WeakMap<object, number>();

/** How many pods like this one an owner may have. */
export function podLimit(pod: Pod, owner: KubernetesObject): number {
  const limit = limits.get(owner) ?? Math.min(maxPods, Math.floor(maxBytes / stringifyJson(pod).length));
  limits.set(owner, limit);
  return limit;
}

/** The pod that makes room at the limit. One that succeeded goes first, because a Job's back-off depends on those that failed. */
export function dispensablePod(dependents: Iterable<KubernetesObject>): Pod | undefined {
  let failed: Pod | undefined;
  for (const object of dependents) {
    const pod = object as Pod;
    if (pod.kind !== "Pod" || !isPodFinished(pod) || (pod.metadata.finalizers ?? []).length > 0) continue;
    if (pod.status?.phase === "Succeeded") return pod;
    failed ??= pod;
  }
  return failed;
}

/**
 * The types of Pods, Deployments and the other objects, which have the shape of Kubernetes', and pure functions on them.
 *
 * @packageDocumentation
 */
export { pendingPod } from "./core/controllers/new-pod.ts";
export { counterOf, durationMs } from "./helpers/int64.ts";
export { controllerReference, objectOf } from "./helpers/objects.ts";
export { isPodReady } from "./helpers/pods.ts";
export { type Labels, matchesLabels } from "./helpers/selectors.ts";
export type { KubernetesObject, LabelSelector, OwnerReference } from "./types/meta.ts";
export type { Pod, PodSpec, PodStatus } from "./types/pod.ts";

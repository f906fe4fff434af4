import type { Container } from "../types/container.ts";
import type { ContainerStatus, Pod } from "../types/pod.ts";
import { conditionOf, isConditionTrue } from "./conditions.ts";
import { timeOf } from "./time.ts";

/** True in the terminal phases `Succeeded` and `Failed`. */
export function isPodFinished(pod: Pod): boolean {
  return pod.status?.phase === "Succeeded" || pod.status?.phase === "Failed";
}

/** True for a pod that runs or is to run: neither finished nor being deleted. */
export function isPodActive(pod: Pod): boolean {
  return !isPodFinished(pod) && pod.metadata.deletionTimestamp === undefined;
}

/** True if the condition `Ready` is true. */
export function isPodReady(pod: Pod): boolean {
  return isConditionTrue(pod.status?.conditions, "Ready");
}

/**
 * When a pod is available, in milliseconds since the epoch: `minReadySeconds` after it became ready. `Infinity` where it is not ready.
 */
export function availableFromMs(pod: Pod, minReadySeconds: number): number {
  if (!isPodReady(pod)) return Number.POSITIVE_INFINITY;
  if (minReadySeconds <= 0) return 0;
  const since = timeOf(conditionOf(pod.status?.conditions, "Ready")?.lastTransitionTime);
  return since === undefined ? Number.POSITIVE_INFINITY : since + minReadySeconds * 1000;
}

/** The init, regular and ephemeral containers of a pod. */
export function containersOf({ spec }: Pick<Pod, "spec">): readonly Container[] {
  return [...(spec.initContainers ?? []), ...spec.containers, ...(spec.ephemeralContainers ?? [])];
}

/** The stored status of an init, regular or ephemeral container. */
export function containerStatusOf({ status }: Pod, container: string): ContainerStatus | undefined {
  return [status?.initContainerStatuses, status?.containerStatuses, status?.ephemeralContainerStatuses]
    .flatMap((statuses) => statuses ?? [])
    .find(({ name }) => name === container);
}

/** How an event refers to a container, such as `spec.initContainers{prepare}`. */
export function containerPathOf({ spec }: Pod, container: string): string {
  const lists = ["initContainers", "ephemeralContainers"] as const;
  const list = lists.find((one) => spec[one]?.some(({ name }) => name === container)) ?? "containers";
  return `spec.${list}{${container}}`;
}

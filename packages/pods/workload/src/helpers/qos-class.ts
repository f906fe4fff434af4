import type { Container } from "../types/container.ts";
import type { Pod, PodStatus } from "../types/pod.ts";
import { parseQuantity } from "./quantity.ts";

const computeResources = ["cpu", "memory"] as const;

function hasEqualLimits({ resources = {} }: Container): boolean {
  return computeResources.every((name) => {
    const limit = parseQuantity(resources.limits?.[name]);
    return limit !== undefined && limit === parseQuantity(resources.requests?.[name] ?? resources.limits?.[name]);
  });
}

function hasNoResources({ resources = {} }: Container): boolean {
  return computeResources.every(
    (name) => !parseQuantity(resources.limits?.[name]) && !parseQuantity(resources.requests?.[name]),
  );
}

/** `Guaranteed` if all limits equal their requests, `BestEffort` if there are none, else `Burstable`. */
export function qosClassOf({ spec }: Pick<Pod, "spec">): NonNullable<PodStatus["qosClass"]> {
  const containers = [...spec.containers, ...(spec.initContainers ?? [])];
  if (containers.every(hasNoResources)) return "BestEffort";
  return containers.every(hasEqualLimits) ? "Guaranteed" : "Burstable";
}

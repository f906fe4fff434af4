import type { Pod } from "../../types/pod.ts";
import { demandOf, priorityOf } from "../scheduler/demand.ts";

/** A running pod and its working set. */
export interface MemoryUse {
  readonly pod: Pod;
  readonly bytes: number;
}

export function memoryRequestOf(pod: Pod): number {
  return demandOf(pod).resources.get("memory") ?? 0;
}

/**
 * Chooses the pod to evict among those above their request: by lowest priority, then by highest excess.
 *
 * Unlike kubelet, it spares pods within their request and those whose excess is too small to matter, as when something else has taken the memory.
 */
export function chooseMemoryVictim<Use extends MemoryUse>(uses: readonly Use[], reserveBytes: number): Use | undefined {
  const excess = ({ pod, bytes }: MemoryUse): number => bytes - memoryRequestOf(pod);
  return uses
    .filter((use) => excess(use) >= reserveBytes / 4)
    .toSorted((one, other) => priorityOf(one.pod) - priorityOf(other.pod) || excess(other) - excess(one))[0];
}

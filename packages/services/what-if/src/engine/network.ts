/** What failing paths of the pod network mean after a loss. */
import { runtimeOfPod } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import type { Obstacle } from "./outages.ts";
import type { World } from "./world.ts";

export const networkRemedy = "repair the network: see revoada network check";

export function usesPodNetwork(pod: Pod): boolean {
  return pod.spec.hostNetwork !== true && runtimeOfPod(pod) !== "process";
}

/** The scheduler avoids such a node only while another one forwards. */
export function missingNetwork({ paths }: World, pod: Pod, node: string): Obstacle | undefined {
  if (!paths.dropsLocally(node) || !usesPodNetwork(pod)) return undefined;
  return {
    reason: "network",
    cause: `it would go to node ${node}, which does not forward packets`,
    remedy: networkRemedy,
  };
}

/** Nothing records which programs call each other. */
export function networkUnknowns({ paths }: World): readonly string[] {
  if (paths.isWhole) return [];
  const cut = paths.names.filter((name) => paths.cutsOf(name).length > 0);
  if (cut.length === 0) return [];
  return [`whether programs on ${cut.join(", ")} need each other: not all of their pods reach each other`];
}

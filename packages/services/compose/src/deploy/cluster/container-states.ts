/** The states that Docker has for containers, by which scripts select them. */
import { isPodFinished, stateIfLost, statusOf } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { podsOf, stateOfService } from "./service-state.ts";
import type { LiveService } from "./workloads.ts";

/** The state of a container, in Docker's words. `dead` is one whose machine does not answer. */
export type ContainerState = "created" | "running" | "restarting" | "removing" | "exited" | "dead";

export function stateOfContainer(pod: Pod): ContainerState {
  const { state, lastState } = statusOf(pod) ?? {};
  if (isPodFinished(pod)) return "exited";
  if (stateIfLost(pod) !== undefined) return "dead";
  if (pod.metadata.deletionTimestamp !== undefined) return "removing";
  if (state?.running !== undefined) return "running";
  return (state?.terminated ?? lastState?.terminated) === undefined ? "created" : "restarting";
}

export function stateWithoutPod(member: LiveService): ContainerState {
  return ["starting", "blocked", "queued"].includes(stateOfService(member).phase) ? "created" : "exited";
}

export function statesOf(member: LiveService): readonly ContainerState[] {
  const pods = podsOf(member);
  return pods.length === 0 ? [stateWithoutPod(member)] : pods.map(stateOfContainer);
}

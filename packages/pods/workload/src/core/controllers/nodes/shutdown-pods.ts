/** The pods of a machine that shuts down. Each is replaced as soon as it has stopped, instead of after the slowest and the node's session. */
import { machinePathsOf } from "../../../contract/host-paths.ts";
import { shuttingDown } from "../../../contract/node-problems.ts";
import { isSingletonPod } from "../../../contract/pod-marks.ts";
import { isPodActive } from "../../../helpers/pods.ts";
import type { Pod } from "../../../types/pod.ts";
import type { ClusterView } from "../../engine/cluster-view.ts";
import { forbidsOverlap, movableNow, toleratedMs } from "./mobility.ts";
import { groupByClaims, isReplaceable } from "./pod-groups.ts";

function mayLeave(view: ClusterView, pod: Pod): boolean {
  // Only the replacement of a singleton waits for its end.
  if (!isSingletonPod(pod) && forbidsOverlap(view, pod)) return false;
  return isReplaceable(pod) && toleratedMs(pod) === undefined && machinePathsOf(pod.spec).length === 0;
}

/** Those that are to be evicted now. The loss of the node would replace them too, and each has a place on another. */
export function shutdownPods(node: string, view: ClusterView, wallMs: number): ReadonlySet<Pod> {
  if (view.members.get(node)?.notReady !== shuttingDown) return new Set();
  const pods = Array.from(view.index.podsOnNode(node), ({ object }) => object as Pod).filter(isPodActive);
  const groups = groupByClaims(pods).filter((group) => group.every((pod) => mayLeave(view, pod)));
  const movable = movableNow(view, groups.flat(), wallMs);
  return new Set(groups.filter((group) => group.every((pod) => movable.has(pod))).flat());
}

import type { ClusterNodes } from "@revoada/fabric";
import { voterPaths } from "@revoada/utils";
import { podPathsKey } from "@revoada/workload/internal/objects";

/** Changes with the formation, the leader, the probed paths, and the liveness or disk level of any node. */
export function nodesVersion(nodes: ClusterNodes): string {
  const alive = nodes
    .list()
    .flatMap(({ name, isAlive, facts }) => (isAlive ? [name, facts.get("disk"), facts.get(podPathsKey)] : []));
  const paths = voterPaths(nodes).map(({ result }) => result);
  return [nodes.formation().generation, nodes.leader(), ...alive, ...paths].join();
}

/** Which pods can be evicted from a node that still answers. */
import { controllerOf } from "../../../helpers/objects.ts";
import type { Pod } from "../../../types/pod.ts";
import { claimRefsOf } from "../../engine/pod-claims.ts";

/** A Job would lose its work. Other controllers may have no other place for the pod. */
export function isReplaceable(pod: Pod): boolean {
  return ["ReplicaSet", "ReplicationController", "StatefulSet"].includes(controllerOf(pod)?.kind ?? "");
}

/** The pods that share claims, directly or through others. A volume can follow its pods only once all of them have left. */
export function groupByClaims(pods: readonly Pod[]): readonly (readonly Pod[])[] {
  const groups = new Set<{ readonly pods: Pod[]; readonly claims: Set<string> }>();
  for (const pod of pods) {
    const claims = new Set(claimRefsOf(pod).map(({ namespace, name }) => `${namespace}/${name}`));
    const joined = [...groups].filter((group) => !group.claims.isDisjointFrom(claims));
    for (const group of joined) groups.delete(group);
    groups.add({
      pods: [...joined.flatMap((group) => group.pods), pod],
      claims: joined.reduce((all, group) => all.union(group.claims), claims),
    });
  }
  return Array.from(groups, (group) => group.pods);
}

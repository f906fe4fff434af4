import { refOf } from "../../helpers/objects.ts";
import type { Node } from "../../types/core.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";
import { podsByNode } from "../engine/lookups.ts";
import { ObjectIndex } from "../engine/object-index.ts";
import { volumeRefusal, wrongAffinity } from "./volume-filters.ts";
import { claimsOfPod, nodeOfClaim } from "./volumes.ts";

/**
 * The scheduler's rules for claims, for a face that places its own pods. `objects` are the storage objects and the unfinished pods with claims. The
 * result says why a node cannot have the pod's volumes.
 */
export function volumeFilter(objects: Iterable<KubernetesObject>, pod: Pod): (node: Node) => string | undefined {
  const index = new ObjectIndex();
  for (const object of objects) index.set({ ref: refOf(object), object, revision: 0 });
  const claims = claimsOfPod({ index }, pod);
  return (node) => {
    const { name } = node.metadata;
    if (typeof claims === "string") return claims;
    if (claims.some((claim) => (nodeOfClaim(claim) ?? name) !== name)) return wrongAffinity;
    const pods = index.find(podsByNode, name).map(({ object }) => object);
    return volumeRefusal({ index }, pod, claims, { node, pods });
  };
}

import type { ObjectCatalog } from "@revoada/fabric";
import { claimRefsOf, isForeignClaim } from "../../core/engine/pod-claims.ts";
import { objectOf } from "../../helpers/objects.ts";
import type { Pod } from "../../types/pod.ts";

/** Names a claim that an `ephemeral` volume must not use, such as that of a former pod of the same name. The scheduler does not hold back a pod with a `nodeName`. */
export async function foreignClaimProblem(pod: Pod, objects: Pick<ObjectCatalog, "get">): Promise<string | undefined> {
  if (pod.spec.volumes?.some(({ ephemeral }) => ephemeral) !== true) return undefined;
  for (const ref of claimRefsOf(pod)) {
    const stored = await objects.get(ref);
    if (stored !== undefined && isForeignClaim(pod, objectOf(stored)))
      return `persistentvolumeclaim "${ref.name}" was not created for this pod`;
  }
  return undefined;
}

/** While a Compose project is rolled back, none of its pods gets a node, whether it has a claim or not. */
import type { ResourceRef } from "@revoada/fabric";
import type { Pod } from "../types/pod.ts";
import { holdRef } from "./volume-hold.ts";

const composeDomain = "compose.revoada.dev";

/** A `VolumeHold`, so it ends with its holder's lease, and a restore of the namespace waits for it. */
export function projectHoldRef(namespace = "default"): ResourceRef {
  return holdRef({ namespace, name: composeDomain });
}

/** True for the pods of a project's services, of its `run` commands, and for its helpers. */
export function isHeldWithProject({ metadata }: Pod): boolean {
  return Object.keys(metadata.labels ?? {}).some((key) => key.startsWith(`${composeDomain}/`));
}

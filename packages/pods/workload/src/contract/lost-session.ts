/** The mark of a node that gossip holds alive, and that is lost because it has no session. */
import { conditionOf } from "../helpers/conditions.ts";
import type { Node } from "../types/core.ts";
import type { Condition } from "../types/meta.ts";

/** The gossip key that a daemon sets to `1` once its agent runs, and so asks for a session. */
export const agentStartedKey: string = "pods.agent";

/** The reason of such a node's `Ready` condition. */
export const sessionEndedReason: string = "SessionEnded";

/** The `Ready` condition of a node that is lost for its session. Undefined for any other node. */
export function lostSessionOf(node: Node | undefined): Condition | undefined {
  const conditions = node?.status?.conditions;
  // The status of a Node that was applied without the Kubernetes API is not validated.
  if (!Array.isArray(conditions) || conditions.includes(null)) return undefined;
  const ready = conditionOf(conditions, "Ready");
  return ready?.reason === sessionEndedReason ? ready : undefined;
}

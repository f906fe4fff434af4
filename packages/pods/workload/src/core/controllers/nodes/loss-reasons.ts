import { conditionOf } from "../../../helpers/conditions.ts";
import type { Pod } from "../../../types/pod.ts";

const lossReasons = ["NodeLost", "WaitingForSessionEnd"] as const;

/** The reason in the `Ready` condition of a pod that stays on a lost node. */
export type LossReason = (typeof lossReasons)[number];

/** The rest of such a pod's status is as its node last reported it. */
export function isOnLostNode({ status }: Pod): boolean {
  const reason = conditionOf(status?.conditions, "Ready")?.reason;
  return lossReasons.some((one) => one === reason);
}

/** How a Node shows that probes blame it for a failing pod network. */
import { conditionOf } from "../helpers/conditions.ts";
import type { Node } from "../types/core.ts";

/** A `NoSchedule` taint. The value tells it from one that a network plugin or an operator has set. */
export const networkTaint: { readonly key: string; readonly value: string } = {
  key: "node.kubernetes.io/network-unavailable",
  value: "probes-fail",
};

export const networkCondition: string = "NetworkUnavailable";

/** The reasons of that condition. Pods leave once the fault is `lasting`. */
export const networkReasons: Readonly<Record<"recent" | "lasting", string>> = {
  recent: "ProbesFail",
  lasting: "ProbesKeepFailing",
};

/** True if the pods that need the pod network should leave the node. */
export function hasLastingNetworkFault({ status }: Node): boolean {
  return conditionOf(status?.conditions, networkCondition)?.reason === networkReasons.lasting;
}

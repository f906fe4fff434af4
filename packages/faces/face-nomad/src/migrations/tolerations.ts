import { unreachableTaint } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import type { TaskGroup } from "../job/types.ts";
import { tolerationsOf } from "../scheduler/pods.ts";
import type { Transaction } from "../state/transaction.ts";

/** Pods of earlier releases lack the toleration, so the cluster would delete them with their node. */
export function ensureToleration(tx: Transaction, pod: Pod, group: TaskGroup | undefined): void {
  const { tolerations = [] } = pod.spec;
  const wanted = tolerationsOf(group);
  if (wanted.length > 0 && !tolerations.some(({ key }) => key === unreachableTaint))
    tx.patch("pods", pod, { spec: { ...pod.spec, tolerations: [...tolerations, ...wanted] } });
}

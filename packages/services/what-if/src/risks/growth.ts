import type { ClusterRisks, ServiceHost } from "@revoada/fabric";
import { mayVote } from "@revoada/fabric/formation";
import { onAbort } from "@revoada/utils";

/** Present if a cluster with one voter has the machines for three. It needs no prediction. */
export function outgrownWarning({ cluster, nodes }: Pick<ServiceHost, "cluster" | "nodes">): string | undefined {
  if (cluster.declaration.strategy.consensus.protocol !== "standalone") return undefined;
  const candidates = [...nodes.formation().nodes.values()].filter((node) => mayVote(node) && node.state !== "failed");
  if (candidates.length < 3) return undefined;
  return "the cluster has three machines but only one voter; on that voter, run: revoada strategy apply homelab";
}

/** Logs that warning once. The log is all that `revoada up --join` prints. */
export function warnWhenOutgrown({ cluster, nodes, logger, signal }: ServiceHost, risks: ClusterRisks): void {
  const check = (): void => {
    const warning = outgrownWarning({ cluster, nodes });
    if (warning === undefined) return;
    logger.warn(warning);
    stop();
    // The first `status` after the join should find the answer ready.
    void risks.report();
  };
  const stop = nodes.onChange(check);
  onAbort(signal, stop);
  check();
}

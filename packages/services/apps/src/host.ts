/** What the service needs of its node. */
import type { NodeId, ServiceHost } from "@revoada/fabric";

export type AppsHost = Pick<
  ServiceHost,
  | "node"
  | "directory"
  | "cluster"
  | "nodes"
  | "transport"
  | "objects"
  | "service"
  | "metrics"
  | "clock"
  | "logger"
  | "signal"
>;

/** Also the owner of its catalog keys, its folder, and the gossip key of the nodes that run it. */
export const serviceName = "apps";

/** True for a node with a worker or observer token, and for a stranger. */
export function isLimited({ nodes }: Pick<AppsHost, "nodes">, node: NodeId): boolean {
  const record = nodes.formation().nodes.get(node);
  return record === undefined || record.limitedTo !== undefined;
}

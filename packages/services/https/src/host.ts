/** What the service needs of its node, and which nodes take part. */
import { join } from "node:path";
import type { NodeId, ServiceHost } from "@revoada/fabric";
import { isVoteOnly } from "@revoada/fabric/internal";

export type HttpsHost = Pick<
  ServiceHost,
  | "node"
  | "directory"
  | "cluster"
  | "nodes"
  | "catalog"
  | "objects"
  | "clock"
  | "random"
  | "logger"
  | "metrics"
  | "signal"
>;

/** Also the owner of its catalog keys, its folder, and the gossip key of the nodes that run it. */
export const serviceName = "https";
export const dutyName = "revoada.https";

/** The gossiped value: `ready` while the service is on and the node's lego can do the work. */
export type Readiness = "ready" | "idle";

export function gossipReadiness({ cluster }: HttpsHost, readiness: Readiness): void {
  cluster.gossip().set(serviceName, readiness);
}

/** Holds keys while lego runs. */
export function workDirectory({ directory }: Pick<HttpsHost, "directory">): string {
  return join(directory, serviceName);
}

/** A cordoned master returns from an outage as a standby with a vote, and may be the only one. */
export function isMaster({ nodes }: HttpsHost, node: NodeId): boolean {
  const record = nodes.formation().nodes.get(node);
  if (record === undefined || record.limitedTo !== undefined || record.flags.includes("quarantined")) return false;
  if (isVoteOnly(nodes.membership(), node)) return false;
  if (record.state === "standby") return record.replica === "voter";
  return record.state === "active" && record.role === "master" && record.replica !== "none";
}

/** What the other live masters with this service gossip. */
export function readinessOfPeers(host: HttpsHost): readonly string[] {
  return [...host.nodes.membership().members.values()]
    .filter(({ id, status }) => id !== host.node.id && status === "alive" && isMaster(host, id))
    .flatMap(({ keys }) => keys.get(serviceName) ?? []);
}

/** What the parts of the service share. */
import type { ClusterNode, NodeId, Protocol, ServiceHost } from "@revoada/fabric";

/** Also the owner of its catalog keys, its folder, and the gossip key of the nodes that run it. */
export const serviceName = "reboot";
/** The values of the gossip key. */
export const gossiped = { idle: "1", required: "required" } as const;
export const peerProtocol: Protocol = { name: "/revoada/reboot/1", channel: "gossip" };

/** True for a node with a worker or observer token, and for a stranger. */
export function isLimited({ nodes }: Pick<ServiceHost, "nodes">, node: NodeId): boolean {
  const record = nodes.formation().nodes.get(node);
  return record === undefined || record.limitedTo !== undefined;
}

export function hasReplica(host: Pick<ServiceHost, "nodes">, node: NodeId): boolean {
  return !isLimited(host, node) && host.nodes.formation().nodes.get(node)?.replica !== "none";
}

export function needsReboot({ isAlive, facts }: ClusterNode): boolean {
  return isAlive && facts.get(serviceName) === gossiped.required;
}

/** What the service needs of its node, and which node sends. */
import { type ClusterNode, type NodeId, type Protocol, replicasOf, type ServiceHost } from "@revoada/fabric";

export type NotifyHost = Pick<
  ServiceHost,
  | "node"
  | "directory"
  | "cluster"
  | "nodes"
  | "transport"
  | "catalog"
  | "service"
  | "clock"
  | "random"
  | "logger"
  | "signal"
>;

/** Also the owner of its catalog keys, its folder, and the gossip key of the nodes that run it. */
export const serviceName = "notify";
export const peerProtocol: Protocol = { name: "/revoada/notify/1", channel: "gossip" };
export const relayProtocol: Protocol = { name: "/revoada/notify-relay/1", channel: "gossip" };
/** The value of the gossip key. Nodes with `1` neither relay nor know Gotify and Telegram. */
export const serviceVersion = "2";
export const targetsKey: Uint8Array = Buffer.from("targets");

/** True for a node with a worker or observer token, and for a stranger. */
export function isLimited({ nodes }: NotifyHost, node: NodeId): boolean {
  const record = nodes.formation().nodes.get(node);
  return record === undefined || record.limitedTo !== undefined;
}

/** The nodes that can read the targets without a quorum. */
export function hasReplica(host: NotifyHost, node: NodeId): boolean {
  return !isLimited(host, node) && host.nodes.formation().nodes.get(node)?.replica !== "none";
}

/** The leader or, if it runs without this service, the first live voter that has it. */
export function senderOf({ nodes }: NotifyHost): NodeId | undefined {
  const leader = nodes.leader();
  if (leader === undefined) return undefined;
  const { members } = nodes.membership();
  // A node that has just started cannot tell yet.
  if (!members.has(leader)) return leader;
  return [leader, ...replicasOf(nodes.formation(), "voter")].find((id) => {
    const member = members.get(id);
    return member?.keys.has(serviceName) === true && (id === leader || member.status !== "dead");
  });
}

export function hasQuorum({ cluster }: NotifyHost): boolean {
  return cluster.replica().consensus.status().quorum;
}

export function isSender(host: NotifyHost): boolean {
  return senderOf(host) === host.node.id && hasQuorum(host);
}

/** The nodes with a replica that run the service of release 0.5. */
export function outdatedReplicas(host: NotifyHost): readonly ClusterNode[] {
  return host.nodes.list().filter(({ id, facts }) => hasReplica(host, id) && facts.get(serviceName) === "1");
}

/** What the service needs of its node, and which node sends. */
import { type ClusterNode, type NodeId, replicasOf, type ServiceHost } from "@revoada/fabric";
import { hasReplica } from "@revoada/service-kit/internal";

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
/** The value of the gossip key. Nodes with `1` neither relay nor know Gotify and Telegram. */
export const serviceVersion = "2";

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

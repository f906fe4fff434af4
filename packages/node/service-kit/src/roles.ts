/** What a node is in its cluster, and what follows for its rights. */
import type { NodeId, ServiceHost } from "@revoada/fabric";
import { NodeRestrictedError } from "@revoada/fabric/internal";
import { Notifier } from "@revoada/utils";

type Nodes = { readonly nodes: Pick<ServiceHost["nodes"], "formation"> };

/** Who may use a call or a command. */
export interface Rights {
  /** Whether a node that joined with a worker or observer token may. By default calls refuse it, and commands allow it. */
  readonly restricted?: "allow" | "refuse";
  /** Completes the refusal "a node that joined with a worker or observer token cannot …". */
  readonly action?: string;
}

/** Tells whether a node joined with a worker or observer token, or is no member. */
export function isLimited({ nodes }: Nodes, node: NodeId): boolean {
  const record = nodes.formation().nodes.get(node);
  return record === undefined || record.limitedTo !== undefined;
}

/** Throws `CLUSTER_NODE_RESTRICTED` for a limited node. */
export function refuseLimited(host: Nodes, node: NodeId, action: string): void {
  if (isLimited(host, node)) throw new NodeRestrictedError(action);
}

/** Tells whether a node can read all records without a quorum. */
export function hasReplica(host: Nodes, node: NodeId): boolean {
  return !isLimited(host, node) && host.nodes.formation().nodes.get(node)?.replica !== "none";
}

/** Tells whether this node leads, and is in touch with a majority. */
export function isLeader({ cluster }: Pick<ServiceHost, "cluster">): boolean {
  const { role, quorum } = cluster.replica().consensus.status();
  return role === "leader" && quorum;
}

/** Calls `listener` after the members, the leader or the quorum have changed, until the result is disposed of. */
export function onRolesChange(host: Pick<ServiceHost, "nodes" | "cluster">, listener: () => void): Disposable {
  const subscriptions = new DisposableStack();
  subscriptions.defer(host.nodes.onChange(listener));
  subscriptions.defer(host.cluster.replica().consensus.onChange(listener));
  return subscriptions;
}

/** Resolves once a condition on the members, the leader or the quorum holds. Rejects when the host's signal aborts. */
export async function untilRoles(
  host: Pick<ServiceHost, "nodes" | "cluster" | "signal">,
  condition: () => boolean,
): Promise<void> {
  const changed = new Notifier();
  using _subscription = onRolesChange(host, () => changed.notify());
  await changed.until(condition, host.signal);
}

import type { Consistency, ServiceHost } from "@revoada/fabric";
import { poll } from "@revoada/utils";
import { hasReplica } from "./roles.ts";

/** A daemon that was held up takes the quorum for lost until it has read the leader's next message. */
const wait = { intervalMs: 100, withinMs: 2_000 };

/** For a read that a person needs also without a quorum. It is stale only then. */
export async function bestConsistency(
  host: Pick<ServiceHost, "node" | "nodes" | "cluster" | "clock" | "signal">,
): Promise<Consistency> {
  const { node, cluster, clock, signal } = host;
  if (!hasReplica(host, node.id)) return "linearizable";
  const withQuorum = async (): Promise<Consistency | undefined> =>
    cluster.replica().consensus.status().quorum ? "linearizable" : undefined;
  return (await poll(withQuorum, { ...wait, clock, signal })) ?? "stale";
}

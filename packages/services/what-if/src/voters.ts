/**
 * A voter can be alive in gossip and still be unable to vote. Only it knows, so each is asked. Not covered by semver.
 *
 * @packageDocumentation
 */
import { isFabricError, type NodeId, replicasOf, type ServiceCluster, type ServiceHost } from "@revoada/fabric";
import { type Call, type CallerHost, defineCall } from "@revoada/service-kit";
import { cutPairs, unlessCode } from "@revoada/utils";

/** Asks a voter why it cannot vote. The answer is a key of {@link weaknesses}, or empty. */
export const voteCall: Call<void, string> = defineCall({
  name: "what-if.vote",
  protocol: { name: "/revoada/can-vote/1", channel: "gossip" },
  restricted: "allow",
  timeoutMs: 2_000,
  codec: {
    encode: (text) => Buffer.from(typeof text === "string" ? text : ""),
    decode: (bytes) => Buffer.from(bytes).toString(),
  },
});

const weaknesses: ReadonlyMap<string, string> = new Map([
  ["storage", "cannot use its log"],
  ["stalled", "makes no progress, as with a full disk"],
  ["withheld", "withholds its vote"],
  ["no-leader", "does not hear the leader"],
]);

/** Returns this node's answer to {@link voteCall}. */
export function ownWeakness(cluster: Pick<ServiceCluster, "replica">): string {
  const replica = cluster.replica();
  const { storage, withheld, quorum } = replica.consensus.status();
  if (storage !== "ok") return "storage";
  if (replica.isStalled()) return "stalled";
  if (withheld !== undefined) return "withheld";
  return quorum ? "" : "no-leader";
}

type VoterHost = CallerHost & Pick<ServiceHost, "cluster" | "nodes">;

/** Asks twice, since a busy voter may miss one question. */
async function askVoter(host: VoterHost, id: NodeId): Promise<string> {
  return (await voteCall.ask(host, id).catch(unlessCode("TRANSPORT_TIMEOUT"))) ?? voteCall.ask(host, id);
}

function isCut({ nodes }: VoterHost, one: NodeId, other: NodeId | undefined): boolean {
  return one !== other && cutPairs(nodes).some((pair) => pair.nodes.every(({ id }) => id === one || id === other));
}

/** A cut path is no weakness of either end: the prediction counts it only if the quorum would depend on it. */
async function weaknessOf(host: VoterHost, id: NodeId): Promise<string | undefined> {
  if (isCut(host, id, host.node.id)) return undefined;
  try {
    const answer = id === host.node.id ? ownWeakness(host.cluster) : await askVoter(host, id);
    if (answer === "no-leader" && isCut(host, id, host.nodes.leader())) return undefined;
    return answer === "" ? undefined : (weaknesses.get(answer) ?? "cannot vote");
  } catch (error) {
    if (!isFabricError(error)) throw error;
    // A node whose services are starting has answered, at least.
    return error.code === "TRANSPORT_UNSUPPORTED" ? undefined : "does not answer";
  }
}

/** Why each of the live voters could not vote, for those that could not. */
export async function unableVoters(host: VoterHost): Promise<ReadonlyMap<NodeId, string>> {
  const voters = replicasOf(host.nodes.formation(), "voter");
  const unable = new Map<NodeId, string>();
  const asking = host.nodes
    .list()
    .filter(({ id, isAlive }) => isAlive && voters.includes(id))
    .map(async ({ id }) => {
      const weakness = await weaknessOf(host, id);
      if (weakness !== undefined) unable.set(id, weakness);
    });
  await Promise.all(asking);
  return unable;
}

/** The sets of voters of which the log needs a majority. Empty on a node without a replica. */
export function logVoters(cluster: Pick<ServiceCluster, "replica">): readonly (readonly NodeId[])[] {
  const replica = cluster.replica();
  if (!replica.holdsReplica()) return [];
  const { voters, outgoing = [] } = replica.consensus.status().configuration;
  return [voters, outgoing].filter((set) => set.length > 0).map((set) => set.map(({ id }) => id));
}

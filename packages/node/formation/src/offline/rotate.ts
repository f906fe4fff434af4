import { type LogBatch, type NodeId, replicasOf } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { isAlone, OfflineLog, refusal, type OfflineOptions } from "./offline-log.ts";

/**
 * Plans how the only voter of a cluster passes its place to its next key. No other voter has to agree, because this node is the majority. The old key
 * signs the new one, the change and the seal over it; the log's configuration follows.
 *
 * Rejects with `CLUSTER_OFFLINE_REFUSED` if there are other voters: such a node rotates its key while it runs. Resolves with undefined if the
 * next key is the only voter already.
 *
 * @internal
 */
export async function planLoneRotation(options: OfflineOptions, successor: NodeId): Promise<LogBatch | undefined> {
  const { attestor, recovered, clusterId } = options;
  const node = attestor.identity.id;
  const offline = await OfflineLog.open(options);
  const { formation } = offline.state;
  const voters = replicasOf(formation, "voter");
  if (voters.length === 1 && voters[0] === successor) return undefined;
  if (voters.length !== 1 || voters[0] !== node)
    throw refusal(`${shortId(node)} is not the only voter: start it, and rotate its key while it runs`);
  if (!isAlone(offline.configuration, node))
    throw refusal(`the log of ${shortId(node)} still has other voters: start it until the log has followed`);
  if (formation.operators !== undefined)
    throw refusal("an operator has to approve the next key, which is not possible while the only voter is stopped");
  const signature = attestor.signSuccession(clusterId, successor);
  const transitions = [
    { verb: "succeed", node: successor, predecessor: node, signature },
    { verb: "inherit", node: successor },
  ] as const;
  const reason = `${shortId(node)}, the only voter, is followed by ${shortId(successor)}, its next key`;
  offline.addDecision({ transitions, reason });
  const { head } = offline.state;
  // The last seal of the old key: it makes the next key a voter.
  offline.addCommand(
    "seal",
    attestor.encodeSeal({ head, leader: node, signatures: [attestor.signHead(clusterId, head)] }),
  );
  const { generation, nodes } = offline.state.formation;
  const learners = [...nodes]
    .filter(([, record]) => record.replica === "learner")
    .map(([id, { storeId }]) => ({ id, storeId }));
  offline.addConfiguration({ voters: [{ id: successor, storeId: recovered.storeId }], learners, generation });
  return offline.batch(successor);
}

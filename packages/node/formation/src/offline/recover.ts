import {
  type Configuration,
  type Formation,
  type Generation,
  type LogBatch,
  type NodeId,
  replicasOf,
} from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { encodeTimedSkip } from "../machine/skip.ts";
import { isAlone, OfflineLog, refusal, type OfflineOptions } from "./offline-log.ts";

/**
 * The effect that a recovery would have.
 *
 * @internal
 */
export interface RecoveryPlan {
  readonly node: NodeId;
  /** The formation at the end of this node's log. */
  readonly formation: Formation;
  /** The log's configuration at that point: the voters that could commit without this recovery. */
  readonly configuration: Configuration;
  /** The voters before the recovery. */
  readonly voters: readonly NodeId[];
  /** The nodes that are given up. They must never come back with their disks. */
  readonly lost: readonly NodeId[];
  /** The end of the log, after which this node continues. */
  readonly lastIndex: number;
  /** The last entry that this node knew to be committed; later ones may have been lost elsewhere. */
  readonly commitIndex: number;
  /** The batch to append to this node's log. */
  readonly batch: LogBatch;
}

/**
 * Plans how a node continues alone after a majority of the voters was lost permanently: a configuration with this node as the only voter, and a signed
 * command that records the recovery in the chain. All entries of its log are kept, whether or not they were known to be committed.
 *
 * This is safe only if the lost nodes never come back with their disks: they could continue without this node, and two clusters would have the same
 * id. Rejects with `CLUSTER_OFFLINE_REFUSED`.
 *
 * @internal
 */
export async function planRecovery(options: OfflineOptions): Promise<RecoveryPlan> {
  const { attestor, recovered } = options;
  const node = attestor.identity.id;
  const offline = await OfflineLog.open(options);
  const { formation } = offline.state;
  const { configuration } = offline;
  const record = formation.nodes.get(node);
  if (record === undefined) throw refusal(`${shortId(node)} is not in the formation`);
  if (record.replica === "none") throw refusal(`${shortId(node)} has no replica: recover on a node that has one`);
  if (record.storeId !== recovered.storeId)
    throw refusal(`the formation knows ${shortId(node)} with store ${record.storeId}, its log is ${recovered.storeId}`);
  const voters = replicasOf(formation, "voter");
  const lost = [...formation.nodes.keys()].filter((id) => id !== node).toSorted();
  // The log's configuration counts too: where it has not followed the formation yet, its voters may still be needed.
  if (voters.length === 1 && voters[0] === node && isAlone(configuration, node))
    throw refusal(`${shortId(node)} is the only voter: it can continue without a recovery`);
  // The configuration comes first: the machine accepts the command only in a log with one voter.
  const generation = (formation.generation + 1) as Generation;
  offline.addConfiguration({ voters: [{ id: node, storeId: recovered.storeId }], learners: [], generation });
  const transitions = [{ verb: "recover", node }] as const;
  const reason = `an operator recovers from a lost majority: ${shortId(node)} goes on without ${lost.length} others`;
  offline.addDecision({ transitions, reason, lost });
  // Clients may hold revisions that only the lost nodes had.
  offline.addCommand("timedSkip", encodeTimedSkip(options.nowMs));
  const { lastIndex, hardState } = recovered;
  const commitIndex = Math.min(hardState.commitIndex, lastIndex);
  return { node, formation, configuration, voters, lost, lastIndex, commitIndex, batch: offline.batch(node) };
}

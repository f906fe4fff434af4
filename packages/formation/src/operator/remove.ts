import { isFabricError, shortId, type NodeId } from "@revoada/fabric";
import { pause } from "../ask-leader.ts";
import { CommandRefusedError, refusedForNow } from "../errors.ts";
import type { FormationState } from "../machine/formation-state.ts";
import { commitOrder, formationOf, requireHeir, type OperatorTools } from "./tools.ts";

/**
 * On the leader: removes a node permanently. A voter's seat goes to another node first; then the node leaves the formation and its key is refused.
 * Resolves once that is committed and sealed.
 */
export async function removeNode(tools: OperatorTools, node: NodeId, signal: AbortSignal): Promise<void> {
  const { sealer, logger } = tools;
  for (let asked = false; ;) {
    signal.throwIfAborted();
    const state = formationOf(tools);
    if (state.formation.tombstones.has(node)) break;
    if (!votes(tools, node, state)) {
      if (await commit(tools, node, "remove", "an operator removes")) break;
      continue;
    }
    if (!asked) asked = await relieve(tools, node, state);
    await pause(tools.clock, signal);
  }
  // Nodes without a replica learn of it from the sealed chain.
  await sealer.sealUpTo(formationOf(tools).head.height, { signal });
  logger.info("node removed", { node: shortId(node) });
}

/** Checks both the formation and the log's configuration, which lags behind it. */
function votes({ consensus }: OperatorTools, node: NodeId, { formation }: FormationState): boolean {
  const { voters, outgoing } = consensus.status().configuration;
  const inLog = [...voters, ...(outgoing ?? [])].some(({ id }) => id === node);
  return inLog || formation.nodes.get(node)?.replica === "voter";
}

/** Asks a voter out of its seat. True once that is committed: the loop moves the seat then. */
async function relieve(tools: OperatorTools, node: NodeId, state: FormationState): Promise<boolean> {
  const { attestor, consensus, loop } = tools;
  const check = (): void => requireHeir(tools, node, formationOf(tools), "CLUSTER_REMOVE_REFUSED");
  check();
  if (node === attestor.identity.id) {
    const [heir] = [...consensus.status().progress]
      .filter(([id]) => state.formation.nodes.get(id)?.replica === "voter")
      .toSorted(([, a], [, b]) => b.matchIndex - a.matchIndex || a.silentMs - b.silentMs);
    if (heir !== undefined) await consensus.transferLeadership(heir[0]);
    throw refusedForNow("RAFT_NOT_LEADER", "this leader is being removed and transferred its leadership");
  }
  // Not `depart`: a node that departs is forgotten as soon as it has no seat, and would leave no tombstone.
  const now = state.formation.nodes.get(node)?.state;
  const mayBeFlagged = now === "active" || now === "standby";
  if (mayBeFlagged && !(await commit(tools, node, "quarantine", "an operator relieves", check))) return false;
  loop.kick();
  return true;
}

/** False if another command was committed first: check again. */
async function commit(
  tools: OperatorTools,
  node: NodeId,
  verb: "remove" | "quarantine",
  what: string,
  check?: () => void,
): Promise<boolean> {
  try {
    await commitOrder(tools, [{ verb, node }], `${what} ${shortId(node)}`, check);
    return true;
  } catch (error) {
    if (!isFabricError(error, "TOPOLOGY_ILLEGAL_TRANSITION")) throw error;
    const { nodes, tombstones } = formationOf(tools).formation;
    if (nodes.has(node) || tombstones.has(node)) return false;
    throw new CommandRefusedError("CLUSTER_UNKNOWN_NODE", `${shortId(node)} is not in the formation`);
  }
}

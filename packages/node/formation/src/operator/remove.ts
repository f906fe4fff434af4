import { isFabricError, type NodeId } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { TaskFailures } from "@revoada/utils";
import { pause } from "../ask-leader.ts";
import { CommandRefusedError, refusedForNow } from "../errors.ts";
import type { NodeNames } from "../join/node-names.ts";
import type { FormationState } from "../machine/formation-state.ts";
import { commitOrder, formationOf, isDead, livingOf, requireHeir, whyNoHeir, type OperatorTools } from "./tools.ts";

const finishEveryMs = 1_000;

export interface RemovalTools extends OperatorTools {
  readonly names: NodeNames;
}

/**
 * On the leader: removes a node permanently. A voter's seat goes to another node first; then the node leaves the formation and its key is refused.
 * Resolves once that is committed and sealed.
 *
 * A dead voter whose seat no node can take loses its name instead, which frees all that it had. {@link finishRemovals} does the rest.
 */
export async function removeNode(tools: RemovalTools, node: NodeId, signal: AbortSignal): Promise<void> {
  const { sealer, logger } = tools;
  for (let asked = false; ;) {
    signal.throwIfAborted();
    const state = formationOf(tools);
    if (state.formation.tombstones.has(node)) break;
    if (!votes(tools, node, state)) {
      if (await commit(tools, node, "remove", "an operator removes")) break;
      continue;
    }
    const isStranded = !livingOf(tools)(node) && whyNoHeir(tools, node, state) !== undefined;
    if (isStranded) tools.loop.giveUpOn(node);
    if (isStranded && (await removeInSeat(tools, node))) break;
    if (!isStranded && !asked) asked = await relieve(tools, node, state);
    await pause(tools.clock, signal);
  }
  // Nodes without a replica learn of it from the sealed chain.
  await sealer.sealUpTo(formationOf(tools).head.height, { signal });
  logger.info("node removed", { node: shortId(node) });
}

/** False until the node is evicted: a new leader may only not have heard it yet. */
async function removeInSeat(tools: RemovalTools, node: NodeId): Promise<boolean> {
  const state = formationOf(tools);
  if (!isDead(tools, node, state)) return false;
  // This puts the removal into the chain, and under the operator's signature if the cluster requires one.
  if (state.formation.nodes.get(node)?.flags.includes("quarantined") !== true) {
    const check = (): void => requireHeir(tools, node, formationOf(tools), "CLUSTER_REMOVE_REFUSED");
    if (!(await commit(tools, node, "quarantine", "an operator removes", check))) return false;
  }
  await tools.names.markRemoved(node);
  return true;
}

/** While this node leads, bans the key of each removed voter whose seat has moved. Returns the function that stops this. */
export function finishRemovals(tools: RemovalTools): () => void {
  const { machine, consensus, names, clock, logger } = tools;
  let seen: FormationState["names"] | undefined;
  let removed: readonly NodeId[] = [];
  let cancel: (() => void) | undefined;
  let isStopped = false;
  /** The orders that wait in the log for a signature. */
  const ordered = new Set<NodeId>();
  const failures = new TaskFailures("failed to ban a removed node; retrying", { clock, logger, expectedLevel: "warn" });
  const finish = async (): Promise<void> => {
    const errors: unknown[] = [];
    for (const node of removed) {
      if (consensus.status().role !== "leader" || ordered.has(node) || votes(tools, node, formationOf(tools))) continue;
      await commit(tools, node, "remove", "an operator removes").catch((error: unknown) => {
        if (isFabricError(error, "CLUSTER_AWAITS_OPERATOR")) ordered.add(node);
        else errors.push(error);
      });
    }
    if (errors.length > 0) failures.record(errors[0]);
    else failures.clear();
    cancel = undefined;
    look();
  };
  const look = (): void => {
    if (isStopped) return;
    const now = machine.formation.state?.names;
    if (now !== seen) removed = [...(now?.byNode.keys() ?? [])].filter((id) => names.isRemoved(id));
    seen = now;
    if (removed.length > 0) cancel ??= clock.schedule(finishEveryMs, () => void finish());
  };
  const unsubscribe = machine.onApplied(look);
  look();
  return () => {
    isStopped = true;
    unsubscribe();
    cancel?.();
  };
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

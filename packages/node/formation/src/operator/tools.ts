import {
  type Attestor,
  type Clock,
  type Consensus,
  isFabricError,
  type Logger,
  type Membership,
  type NodeId,
  type NodeRecord,
  replicasOf,
  type Transition,
  type Transport,
} from "@revoada/fabric";
import { mayVote } from "@revoada/fabric/formation";
import { shortId } from "@revoada/fabric/internal";
import type { LeaderLink } from "../ask-leader.ts";
import type { FormationView } from "../chain/formation-view.ts";
import type { Sealer } from "../chain/sealer.ts";
import { CommandRefusedError } from "../errors.ts";
import type { ActiveDeclaration } from "../active-declaration.ts";
import type { FormationLoop } from "../loop/formation-loop.ts";
import type { FormationState } from "../machine/formation-state.ts";
import type { ClusterMachine } from "../machine/machine.ts";

/** The leader's dependencies for executing orders. */
export interface OperatorTools {
  readonly attestor: Attestor;
  readonly consensus: Consensus<Uint8Array, Uint8Array>;
  readonly membership: Membership;
  readonly machine: ClusterMachine;
  readonly loop: FormationLoop;
  readonly activeDeclaration: ActiveDeclaration;
  readonly sealer: Sealer;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Temporary errors: another leader, or the same one later, can commit the order. */
const passingCodes = [
  "RAFT_NO_QUORUM",
  "RAFT_NOT_LEADER",
  "RAFT_OUTCOME_UNKNOWN",
  "TOPOLOGY_COMMAND_REFUSED",
  "CLUSTER_NOT_A_VOTER",
  "CLUSTER_STALE_TERM",
] as const;

/** The same on a node that may have to ask the leader. */
export interface LeaderTools extends OperatorTools, LeaderLink {
  readonly consensus: Consensus<Uint8Array, Uint8Array>;
  readonly transport: Transport;
  readonly formationView: FormationView;
}

/** The committed formation. Throws `CLUSTER_NO_GENESIS`. */
export function formationOf({ machine }: Pick<OperatorTools, "machine">): FormationState {
  const { state } = machine.formation;
  if (state === undefined) throw new CommandRefusedError("CLUSTER_NO_GENESIS", "the cluster has no genesis yet");
  return state;
}

/** Liveness according to local gossip. */
export function livingOf({
  membership,
  attestor,
}: Pick<OperatorTools, "membership" | "attestor">): (id: NodeId) => boolean {
  const view = membership.view();
  return (id) => {
    const status = view.members.get(id)?.status;
    return id === attestor.identity.id || status === "alive" || status === "suspect";
  };
}

/** True if a node keeps its vote or may get one. A cordoned node keeps its vote but gets none; a quarantined one loses it. */
export function mayHoldSeat(record: NodeRecord): boolean {
  const isSteady = record.state === "active" || record.state === "standby";
  const isFree = record.replica === "voter" ? !record.flags.includes("quarantined") : record.flags.length === 0;
  return isSteady && isFree && mayVote(record);
}

/** Why no live node could take the seat of a voter. Undefined if one could, or if the node has no seat. */
export function whyNoHeir(tools: OperatorTools, node: NodeId, { formation }: FormationState): string | undefined {
  if (formation.nodes.get(node)?.replica !== "voter") return undefined;
  const voters = replicasOf(formation, "voter");
  const lives = livingOf(tools);
  const heirs = [...formation.nodes].filter(([id, record]) => id !== node && mayHoldSeat(record) && lives(id));
  if (heirs.length >= voters.length) return undefined;
  return `${shortId(node)} votes, and ${heirs.length} other living nodes cannot hold ${voters.length} seats: let another node join first`;
}

/** True for a node that was evicted and has not been heard since. */
export function isDead(tools: OperatorTools, node: NodeId, { formation }: FormationState): boolean {
  return formation.nodes.get(node)?.state === "failed" && !livingOf(tools)(node);
}

/** Refuses an order that would cost the cluster a working vote. `code` is the error's code. */
export function requireHeir(tools: OperatorTools, node: NodeId, state: FormationState, code: string): void {
  const why = whyNoHeir(tools, node, state);
  if (why !== undefined && !isDead(tools, node, state)) throw new CommandRefusedError(code, why);
}

/**
 * Commits transitions that are valid after any other command; `check` runs before each attempt. Rejects with `TOPOLOGY_ILLEGAL_TRANSITION` if they
 * are not valid, with a retryable `RAFT_NO_QUORUM` if another leader has to be asked, and with `CLUSTER_AWAITS_OPERATOR` if the cluster has
 * operator keys: the order then waits for a signature.
 */
export async function commitOrder(
  { loop }: OperatorTools,
  transitions: readonly Transition[],
  reason: string,
  check: () => void = () => undefined,
): Promise<number> {
  try {
    return await loop.commitAfterOthers(transitions, reason, { ordered: true, check });
  } catch (error) {
    if (!isFabricError(error, ...passingCodes)) throw error;
    const why = `the order was not committed: ${error.message}`;
    throw new CommandRefusedError("RAFT_NO_QUORUM", why, { retryable: true, cause: error });
  }
}

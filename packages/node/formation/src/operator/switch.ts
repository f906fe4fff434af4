import type { NodeId, Transition } from "@revoada/fabric";
import { mayVote } from "@revoada/fabric/formation";
import { equalBytes } from "@revoada/utils";
import type { ClusterDeclaration } from "../declaration.ts";
import { CommandRefusedError } from "../errors.ts";
import { declarationId, readDeclaration } from "../active-declaration.ts";
import { switchFault } from "../machine/declared.ts";
import type { FormationState } from "../machine/formation-state.ts";
import type { ShiftOutcome } from "./shift.ts";
import { commitOrder, formationOf, livingOf, type OperatorTools } from "./tools.ts";

/** An operator's order to switch to another declaration. */
export interface SwitchOrder {
  readonly verb: "declare";
  /** The node that received the order. */
  readonly node: NodeId;
  /** Canonical bytes. */
  readonly declaration: Uint8Array;
  /** How long the switch may take before it is reverted. */
  readonly withinMs: number;
  /** Validate without committing. */
  readonly dryRun: boolean;
}

/**
 * On the leader: commits another declaration, or checks whether it could be.
 *
 * Rejects with the fault of an invalid declaration, with `TOPOLOGY_UNKNOWN` if the leader does not know its topology, and with
 * `CLUSTER_SWITCH_REFUSED` if another switch is pending, there are too few nodes, or a setting would change that is fixed for the life of a
 * cluster.
 */
export async function switchDeclaration(tools: OperatorTools, order: SwitchOrder): Promise<ShiftOutcome> {
  const next = await tools.activeDeclaration.understand(order.declaration);
  const state = formationOf(tools);
  const { declared, generation } = state.formation;
  if (declared === undefined) throw refused("the cluster has no declaration to switch from");
  const { node, declaration, withinMs } = order;
  const transition: Transition = { verb: "declare", node, declaration, withinMs };
  const isSame = equalBytes(declared.declaration, declaration);
  // A repeated order: its sender did not see the answer to the first.
  if (isSame && declared.pending?.withinMs === withinMs && !order.dryRun)
    return { transitions: [transition], generation };
  if (declared.pending !== undefined) throw refused(`a switch to ${declarationId(declared.declaration)} is pending`);
  if (isSame) return { transitions: [], generation };
  const before = readDeclaration(declared.declaration);
  const fault = switchFault(before, next);
  if (fault !== undefined) throw refused(fault);
  requireNodes(tools, next, state);
  if (order.dryRun) return { transitions: [transition], generation };
  const after = await commitOrder(tools, [transition], `an operator: from ${before.id()} to ${next.id()}`);
  tools.loop.kick();
  return { transitions: [transition], generation: after };
}

/** Counts live nodes that may hold any role, which is what the first formation needs too. */
function requireNodes(tools: OperatorTools, { topology }: ClusterDeclaration, { formation }: FormationState): void {
  const lives = livingOf(tools);
  const eligible = [...formation.nodes].filter(
    ([id, record]) =>
      mayVote(record) &&
      (record.state === "active" || record.state === "standby") &&
      !record.flags.includes("quarantined") &&
      lives(id),
  );
  const short = topology.minNodes - eligible.length;
  if (short <= 0) return;
  throw refused(
    `topology ${topology.name} needs ${topology.minNodes} nodes, ${eligible.length} living ones may hold any role: ${short} more must join first`,
  );
}

function refused(why: string): CommandRefusedError {
  return new CommandRefusedError("CLUSTER_SWITCH_REFUSED", why);
}

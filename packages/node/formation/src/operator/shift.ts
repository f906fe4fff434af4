import type { NodeId, Transition } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { CommandRefusedError } from "../errors.ts";
import type { FormationState } from "../machine/formation-state.ts";
import { stepsOf } from "../machine/orders.ts";
import { commitOrder, formationOf, requireHeir, type OperatorTools } from "./tools.ts";

/** The role changes that an operator can request. */
export const shiftVerbs: readonly ["promote", "demote", "reassign", "cordon", "quarantine", "restore", "drain"] = [
  "promote",
  "demote",
  "reassign",
  "cordon",
  "quarantine",
  "restore",
  "drain",
];

/** `drain` cordons and demotes; the others are transitions of the table. */
export type ShiftVerb = (typeof shiftVerbs)[number];

/** Roles that an operator may give. */
export const shiftRoles: readonly ["master", "worker", "observer"] = ["master", "worker", "observer"];

export interface ShiftOrder {
  readonly verb: ShiftVerb;
  readonly node: NodeId;
  /** For `promote` and `reassign`, and only for these. */
  readonly role?: (typeof shiftRoles)[number];
  /** Validate without committing. */
  readonly dryRun: boolean;
}

/** The result of an order. */
export interface ShiftOutcome {
  /** The transitions that were or would be committed. Empty if nothing changes. */
  readonly transitions: readonly Transition[];
  /** The formation's generation after it; that of now for a dry run. */
  readonly generation: number;
}

/**
 * On the leader: carries out an operator's order about one node, or returns what it would change.
 *
 * Rejects with `CLUSTER_SHIFT_REFUSED` if no live node could take the seat of a voter, with `TOPOLOGY_ILLEGAL_TRANSITION` if the table does not
 * allow the step, and with `CLUSTER_UNKNOWN_NODE`.
 */
export async function shiftNode(tools: OperatorTools, order: ShiftOrder): Promise<ShiftOutcome> {
  const state = formationOf(tools);
  if (!state.formation.nodes.has(order.node))
    throw new CommandRefusedError("CLUSTER_UNKNOWN_NODE", `${shortId(order.node)} is not in the formation`);
  const steps = stepsOf(state.formation, transitionsOf(order, state), state.timeMs);
  const transitions = steps.map(({ transition }) => transition);
  const takesVote = order.verb === "demote" || order.verb === "quarantine" || order.verb === "drain";
  const check = (): void => {
    if (takesVote) requireHeir(tools, order.node, formationOf(tools), "CLUSTER_SHIFT_REFUSED");
  };
  check();
  if (order.dryRun || transitions.length === 0) return { transitions, generation: state.formation.generation };
  const generation = await commitOrder(tools, transitions, `an operator: ${order.verb} ${shortId(order.node)}`, check);
  tools.loop.kick();
  return { transitions, generation };
}

function transitionsOf({ verb, node, role }: ShiftOrder, { formation }: FormationState): readonly Transition[] {
  switch (verb) {
    case "promote":
    case "reassign":
      if (role === undefined) throw new CommandRefusedError("CLUSTER_SHIFT_REFUSED", `${verb} needs a role`);
      return [{ verb, node, role }];
    case "drain": {
      const isActive = formation.nodes.get(node)?.state === "active";
      return isActive
        ? [
            { verb: "cordon", node },
            { verb: "demote", node },
          ]
        : [{ verb: "cordon", node }];
    }
    default:
      return [{ verb, node }];
  }
}

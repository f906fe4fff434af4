import { FabricError } from "../errors.ts";
import type { NodeRecord, Transition } from "./formation.ts";
import { shortId, type NodeId } from "../ids.ts";

/** A transition that the table does not list for the state that the node is in. Nothing was changed. */
export class IllegalTransitionError extends FabricError {
  readonly transition: Transition;

  constructor(transition: Transition, why: string) {
    super("TOPOLOGY_ILLEGAL_TRANSITION", `cannot ${transition.verb} ${shortId(transition.node)}: ${why}`);
    this.transition = transition;
  }
}

/** A formation command was refused as a whole, because it was made for another formation or its result is invalid. */
export class FormationRefusedError extends FabricError {
  constructor(message: string) {
    super("TOPOLOGY_COMMAND_REFUSED", message);
  }
}

/** A voluntary shift lacks the operator approval that the cluster requires. */
export class UnapprovedShiftError extends FabricError {
  constructor(what: string) {
    super("TOPOLOGY_UNAPPROVED_SHIFT", `no failure forces this, and no operator has approved of it: ${what}`);
  }
}

/** An approval by a key that is not an operator's. */
export class NotAnOperatorError extends FabricError {
  constructor(operator: NodeId) {
    super("TOPOLOGY_NOT_AN_OPERATOR", `${shortId(operator)} is not an operator key in force`);
  }
}

/** The error for a transition that is illegal in the node's state. */
export function notFrom(transition: Transition, current: NodeRecord): IllegalTransitionError {
  const { verb } = transition;
  if (verb === "promote" && current.state === "active" && current.role !== undefined)
    return new IllegalTransitionError(transition, `it is ${current.role} already, and "reassign" changes that`);
  const role = current.role === undefined ? "" : `(${current.role})`;
  return new IllegalTransitionError(transition, `its state is ${current.state}${role}`);
}

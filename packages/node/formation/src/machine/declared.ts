import { type Formation, type FormationCommand, isFabricError, quorumSizeOf, replicasOf } from "@revoada/fabric";
import type { FormationStep } from "@revoada/fabric/formation";
import { dealsRolesOrSeats } from "@revoada/fabric/internal";
import type { ClusterDeclaration } from "../declaration.ts";
import { readDeclaration } from "../active-declaration.ts";
import { MachineRefusal } from "./result.ts";

/**
 * Refuses a declaration that is invalid, or that changes what is fixed for the life of a cluster: its face, and whether operators sign. Topologies
 * are compared by name only, so every replica decides the same.
 */
export function checkDeclared(before: Formation, { transitions }: Pick<FormationCommand, "transitions">): void {
  for (const transition of transitions) {
    if (transition.verb !== "declare" || before.declared === undefined) continue;
    const fault = switchFault(read(before.declared.declaration), read(transition.declaration));
    if (fault !== undefined) throw new MachineRefusal("CLUSTER_SWITCH_REFUSED", fault);
  }
}

/**
 * During a switch that an operator approved, refuses changes of the number of voters away from the declared number. Commands with an approval of
 * their own are exempt.
 */
export function checkSwitchStep(
  before: Formation,
  { approval }: Pick<FormationCommand, "approval">,
  steps: readonly FormationStep[],
): void {
  const { declared, operators } = before;
  if (operators === undefined || approval !== undefined || declared?.pending === undefined) return;
  if (!dealsRolesOrSeats(before, steps)) return;
  const wanted = quorumSizeOf(read(declared.declaration).strategy);
  const [had, has] = [before, steps.at(-1)?.formation ?? before].map((each) => replicasOf(each, "voter").length) as [
    number,
    number,
  ];
  if (has >= Math.min(had, wanted) && has <= Math.max(had, wanted)) return;
  throw new MachineRefusal(
    "TOPOLOGY_UNAPPROVED_SHIFT",
    `from ${had} voters to ${has} is no step of a switch to ${wanted}, and no operator has approved of it`,
  );
}

/** Why a cluster cannot switch from one declaration to the other; undefined if it can. */
export function switchFault(before: ClusterDeclaration, next: ClusterDeclaration): string | undefined {
  if (JSON.stringify(before.face) !== JSON.stringify(next.face))
    return `a cluster keeps its face: ${before.face.name}, not ${next.face.name}`;
  const signs = before.strategy.attestation.requireOperatorSignature;
  if (next.strategy.attestation.requireOperatorSignature !== signs)
    return `whether operators sign is decided when a cluster is founded: ${signs ? "here they do" : "here they do not"}`;
  return undefined;
}

function read(bytes: Uint8Array): ClusterDeclaration {
  try {
    return readDeclaration(bytes);
  } catch (error) {
    if (!isFabricError(error)) throw error;
    throw new MachineRefusal(error.code, error.message);
  }
}

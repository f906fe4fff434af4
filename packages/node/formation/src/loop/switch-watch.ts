import {
  type Clock,
  type ConsensusStatus,
  type Declared,
  type Formation,
  type NodeId,
  quorumSizeOf,
  replicasOf,
  type Role,
  type ShiftDecision,
} from "@revoada/fabric";
import { checkedTopology, isFormed } from "@revoada/topology/internal";
import type { ClusterDeclaration } from "../declaration.ts";
import { declarationId, type ActiveDeclaration } from "../active-declaration.ts";
import type { FormationState } from "../machine/formation-state.ts";

/**
 * Describes in one line how the formation falls short of the declaration. Undefined if it is complete: formed, with the
 * strategy's number of voters, all active and in the log, and roles as the topology assigns them.
 */
export function missingOf(
  { topology, strategy }: Pick<ClusterDeclaration, "topology" | "strategy">,
  { formation, sealing }: Pick<FormationState, "formation" | "sealing">,
  { configuration }: Pick<ConsensusStatus, "configuration">,
): string | undefined {
  if (!isFormed(formation)) return "the first shape does not stand yet";
  const voters = replicasOf(formation, "voter");
  const seats = quorumSizeOf(strategy);
  if (voters.length !== seats) return `${voters.length} nodes vote, expected ${seats}`;
  const idle = voters.filter((id) => formation.nodes.get(id)?.state !== "active").length;
  if (idle > 0) return `${idle} of the voters do not serve`;
  const logged = configuration.voters.map(({ id }) => id).toSorted();
  if (configuration.outgoing !== undefined || logged.join() !== voters.join()) return "the log's voters follow";
  if (sealing.pending !== undefined) return "the voters are not sealed yet";
  const leaving = [...formation.nodes.values()].filter(({ state }) => state === "demoting").length;
  if (leaving > 0) return `${leaving} nodes step back`;
  return checkedTopology(topology).validate(serving(formation))[0]?.message;
}

function serving(formation: Formation): ReadonlyMap<NodeId, Role> {
  const roles = new Map<NodeId, Role>();
  for (const [id, { state, role, flags }] of formation.nodes)
    if (state === "active" && role !== undefined && !flags.includes("quarantined")) roles.set(id, role);
  return roles;
}

/**
 * Follows a pending switch on the leader. The time limit runs on the leader's monotonic clock; a new leader starts it again.
 *
 * @internal
 */
export class SwitchWatch {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #activeDeclaration: Pick<ActiveDeclaration, "current" | "follows" | "refusal">;
  #seen: { readonly declared: Declared; readonly term: number; readonly sinceMs: number } | undefined;

  constructor(
    clock: Pick<Clock, "monotonicMs">,
    activeDeclaration: Pick<ActiveDeclaration, "current" | "follows" | "refusal">,
  ) {
    this.#clock = clock;
    this.#activeDeclaration = activeDeclaration;
  }

  /** The transition to commit now; undefined if no switch is pending, or there is time left. */
  judge(
    state: Pick<FormationState, "formation" | "sealing">,
    status: Pick<ConsensusStatus, "id" | "term" | "configuration">,
  ): ShiftDecision | undefined {
    const { declared } = state.formation;
    if (declared?.pending === undefined) {
      this.#seen = undefined;
      return undefined;
    }
    const { previous, withinMs } = declared.pending;
    const nowMs = this.#clock.monotonicMs();
    if (this.#seen?.declared !== declared || this.#seen.term !== status.term)
      this.#seen = { declared, term: status.term, sinceMs: nowMs };
    const tookMs = Math.round(nowMs - this.#seen.sinceMs);
    const from = declarationId(previous);
    const to = declarationId(declared.declaration);
    const inputs = { from, to, withinMs, tookMs };
    const isFollowed = this.#activeDeclaration.follows(declared);
    const missing = isFollowed
      ? missingOf(this.#activeDeclaration.current, state, status)
      : (this.#activeDeclaration.refusal ?? "the leader does not follow it yet");
    if (missing === undefined) return endWith("confirm", status.id, `the shape of ${to} stands`, inputs);
    if (tookMs < withinMs) return undefined;
    const reason = `back to ${from}: ${to} did not stand within ${withinMs} ms, ${missing}`;
    return endWith("revert", status.id, reason, { ...inputs, missing });
  }
}

function endWith(
  verb: "confirm" | "revert",
  node: NodeId,
  reason: string,
  inputs: Readonly<Record<string, string | number>>,
): ShiftDecision {
  return { kind: verb, transitions: [{ verb, node }], reason, inputs };
}

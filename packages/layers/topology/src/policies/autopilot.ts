import { type NodeId, replicasOf } from "@revoada/fabric";
import { mayVote } from "@revoada/fabric/formation";
import { shortId } from "@revoada/fabric/internal";
import { isFormed } from "../reactor/desired-shape.ts";
import { dropLearners, giveUpLearners, keepLearners } from "../reactor/learners.ts";
import { nextMove } from "../reactor/moves.ts";
import { seatPlan } from "../reactor/seats.ts";
import type { Policy, PolicyContext } from "./policy.ts";

/**
 * Maintains the seats while nothing is lost: keeps standbys warm, replaces learners that do not catch up, moves votes to a newer version once it can
 * form the quorum, spreads voters over zones, and forgets dead nodes that were replaced, or if the strategy asks for it.
 */
export const autopilotPolicy: Policy = {
  name: "autopilot",
  decide(context: PolicyContext): void {
    const { draft } = context;
    if (!draft.mayMoveReplicas) return;
    if (isFormed(draft.formation)) {
      const plan = seatPlan(context);
      const move = nextMove(context, plan);
      if (!giveUpLearners(context, plan) && !keepLearners(context, plan, move)) move?.make();
    } else {
      dropLearners(context);
    }
    forgetDead(context);
  },
};

/** Forgets failed nodes without a seat after a time: a few at once, and only while the minimum of nodes that could vote remains. */
function forgetDead({ draft, observation, limits }: PolicyContext): void {
  const { kept, replaced, strategy } = observation;
  const forgetsReplaced = strategy.autopilot?.cleanupDeadNodes !== false;
  const mayForget = (id: NodeId): boolean =>
    kept?.has(id) !== true && (limits.cleanupDeadNodes || (forgetsReplaced && replaced?.has(id) === true));
  const records = [...draft.formation.nodes];
  let spare = records.filter(([, record]) => mayVote(record)).length - limits.minQuorum;
  const stale = records
    .filter(
      ([id, { state, replica, succeeds, lastShiftMs }]) =>
        state === "failed" &&
        replica === "none" &&
        succeeds === undefined &&
        mayForget(id) &&
        observation.nowMs - lastShiftMs >= limits.forgetAfterMs,
    )
    .toSorted(([a, left], [b, right]) => left.lastShiftMs - right.lastShiftMs || (a < b ? -1 : 1));
  const forgotten: NodeId[] = [];
  for (const [id, record] of stale) {
    if (forgotten.length >= limits.maxForgotten) return;
    if (mayVote(record) && spare <= 0) continue;
    const taken = draft.decide({
      kind: "forget",
      transitions: [{ verb: "forget", node: id }],
      reason: `${shortId(id)} has been gone for too long`,
      inputs: {
        node: id,
        state: record.state,
        goneMs: observation.nowMs - record.lastShiftMs,
        voters: replicasOf(draft.formation, "voter").length,
        minQuorum: limits.minQuorum,
      },
    });
    if (!taken) return;
    forgotten.push(id);
    if (mayVote(record)) spare -= 1;
  }
}

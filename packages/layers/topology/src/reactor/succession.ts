import type { NodeId, NodeRecord } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import type { PolicyContext } from "../policies/policy.ts";
import { isAlive, isCaughtUp } from "./situation.ts";

/**
 * Moves a node's place to its next key, once that one is alive and, if the place includes a replica, has caught up. One at a time, like every seat
 * that moves.
 */
export function passPlacesOn(context: PolicyContext): void {
  const { draft } = context;
  const ready = [...draft.formation.nodes]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .find(([id, record]) => mayInherit(id, record, context));
  const [id, record] = ready ?? [];
  if (id === undefined || record?.succeeds === undefined) return;
  draft.decide({
    kind: "inherit",
    transitions: [{ verb: "inherit", node: id }],
    reason: `${shortId(id)} takes the place of ${shortId(record.succeeds)}, whose next key it is`,
    inputs: { node: id, predecessor: record.succeeds, replica: record.replica },
  });
}

function mayInherit(id: NodeId, record: NodeRecord, { draft, observation, limits }: PolicyContext): boolean {
  const { succeeds, state, replica } = record;
  if (succeeds === undefined || state !== "standby" || !isAlive(id, observation)) return false;
  if (draft.record(succeeds)?.replica === "none") return true;
  return replica === "learner" && isCaughtUp(id, observation, limits);
}

/**
 * Gives up next keys whose node has gone on under its old key for days. They leave no tombstone. A machine that is off keeps both keys, because its
 * disk may already belong to the next one.
 */
export function giveUpSuccessions({ draft, observation, limits }: PolicyContext): void {
  const isStale = ({ lastShiftMs }: NodeRecord): boolean => observation.nowMs - lastShiftMs >= limits.forgetAfterMs;
  for (const [id, record] of draft.formation.nodes) {
    if (record.succeeds === undefined || !isStale(record) || isAlive(id, observation)) continue;
    const predecessor = draft.record(record.succeeds);
    if (predecessor === undefined || predecessor.state === "failed" || !isStale(predecessor)) continue;
    if (!isAlive(record.succeeds, observation)) continue;
    if (record.state === "departing") continue;
    // A departing node is forgotten once it no longer replicates.
    const verb = record.state === "failed" ? "forget" : "depart";
    draft.decide({
      kind: "give-up",
      transitions: [{ verb, node: id }],
      reason: `${shortId(id)} never took the place of ${shortId(record.succeeds)}`,
      inputs: { node: id, predecessor: record.succeeds },
    });
  }
}

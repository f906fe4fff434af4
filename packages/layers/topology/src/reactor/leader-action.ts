import type { Configuration, NodeId, ShiftDecision } from "@revoada/fabric";
import { configurationOf } from "@revoada/fabric/internal";
import type { TopologyReactor } from "./reactor.ts";
import { memberKeys, type Observation } from "./situation.ts";

/** The inputs of the leader's next action. */
export interface LeaderSituation {
  readonly observation: Observation;
  /** True while a committed change of voters awaits the seal of the voters before it. */
  readonly awaitsSeal: boolean;
  /** Whether this node follows the committed declaration, does not yet, or cannot. */
  readonly declaration: "followed" | "pending" | "refused";
  /** The value that members which follow the committed declaration gossip under {@link memberKeys.declared}; absent if none was committed. */
  readonly declaredMark?: string;
  /** The decision that ends a pending switch of the declaration, once it is due. */
  readonly switchEnd?: ShiftDecision;
}

/** The leader's next action for the formation. */
export type LeaderAction =
  /** Nothing to do before something changes. */
  | { readonly kind: "wait" }
  /** Have the previous voters seal the change of voters. */
  | { readonly kind: "seal" }
  /** Bring the log's configuration to the formation's. */
  | { readonly kind: "configure"; readonly configuration: Configuration }
  | { readonly kind: "transfer"; readonly to: NodeId }
  | { readonly kind: "end-switch"; readonly decision: ShiftDecision }
  /** Commit the reactor's decisions in order. May be empty. */
  | { readonly kind: "commit"; readonly decisions: readonly ShiftDecision[] };

/**
 * Decides the leader's next action. It completes a change of voters first, transfers leadership where this node should not lead, ends a switch of the
 * declaration, and then asks the reactor. Pure: the caller carries out the action and asks again.
 */
export function nextLeaderAction(situation: LeaderSituation, reactor: TopologyReactor): LeaderAction {
  const { observation, awaitsSeal, declaration, switchEnd } = situation;
  const { formation, replication } = observation;
  if (replication.joint) {
    if (awaitsSeal) return { kind: "seal" };
    return { kind: "configure", configuration: { ...configurationOf(formation), generation: formation.generation } };
  }
  const to = successorOf(situation);
  if (to !== undefined) return { kind: "transfer", to };
  if (switchEnd !== undefined) return { kind: "end-switch", decision: switchEnd };
  if (declaration !== "followed") return { kind: "wait" };
  return { kind: "commit", decisions: reactor.observe(observation) };
}

/**
 * The most advanced voter that can replace a leader which is leaving, quarantined, or unable to follow the declaration. Undefined if the leader
 * stays or no voter can replace it.
 */
function successorOf({ observation, declaration, declaredMark }: LeaderSituation): NodeId | undefined {
  const { formation, leader, replication, view } = observation;
  const own = formation.nodes.get(leader);
  if (own === undefined) return undefined;
  const stays = (own.state === "active" || own.state === "standby") && !own.flags.includes("quarantined");
  if (stays && declaration !== "refused") return undefined;
  const follows = (id: NodeId): boolean => view.members.get(id)?.keys.get(memberKeys.declared) === declaredMark;
  const silentMs = (id: NodeId): number => replication.silentMs?.get(id) ?? 0;
  return [...replication.matchIndex]
    .filter(([id]) => {
      const record = formation.nodes.get(id);
      const serves = record?.state === "active" && !record.flags.includes("quarantined");
      return id !== leader && serves && record.replica === "voter" && (!stays || follows(id));
    })
    .toSorted(
      ([one, a], [other, b]) =>
        // Break ties by most recent contact. Otherwise a dead voter would be chosen repeatedly.
        Number(follows(other)) - Number(follows(one)) || b - a || silentMs(one) - silentMs(other),
    )[0]?.[0];
}

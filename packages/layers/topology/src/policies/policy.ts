import type { Formation, NodeId, NodeRecord, ShiftDecision, TopologyStrategy } from "@revoada/fabric";
import type { ReactorLimits } from "../reactor/limits.ts";
import type { Observation } from "../reactor/situation.ts";

/** The formation as it will be after the decisions made so far. Policies add decisions one after the other. */
export interface PolicyDraft {
  readonly formation: Formation;
  /** The decisions so far, of this policy and those before it. */
  readonly decisions: readonly ShiftDecision[];
  /** False once a decision moves a replica, and as long as the log's configuration has not followed the formation. */
  readonly mayMoveReplicas: boolean;
  record(id: NodeId): NodeRecord | undefined;
  /**
   * Adds a decision; true if it was accepted. It is rejected without effect where
   *
   * - its result exists already;
   * - it moves a replica and `mayMoveReplicas` is false;
   * - it moves votes and would leave an even number of voters, more voters than the quorum has, or voters without a reachable majority;
   * - it is `voluntary` and one of its nodes changed less than the damping interval ago;
   * - the cluster has operator keys and one of them has to approve it first: operators see it, and the draft continues without it;
   * - the policy has reached its limit of decisions for one observation.
   *
   * Throws `TOPOLOGY_POLICY_BROKEN` for transitions that the table does not allow.
   */
  decide(decision: PolicyDecision): boolean;
}

/** A decision as a policy makes it. When it is committed, its inputs name the policy. */
export interface PolicyDecision extends ShiftDecision {
  /** True if no loss, operator or first shape forces the decision. Such changes are damped. */
  readonly voluntary?: boolean;
}

/** A policy's inputs for one observation. */
export interface PolicyContext {
  readonly draft: PolicyDraft;
  readonly observation: Observation;
  readonly topology: TopologyStrategy;
  readonly limits: ReactorLimits;
}

/**
 * One concern of the reactor. Pure: no clock, no randomness, no state; the same context gives the same decisions, and none if nothing has to change.
 *
 * @example
 * ```ts
 * const cordonSpares: Policy = {
 *   name: "cordon-spares",
 *   decide({ draft }) {
 *     for (const [node, { zone, flags }] of draft.formation.nodes)
 *       if (zone === "spare" && flags.length === 0)
 *         draft.decide({ kind: "cordon", transitions: [{ verb: "cordon", node }], reason: "a spare", inputs: { node } });
 *   },
 * };
 * topologyReactor({ topology, policies: [cordonSpares, ...defaultPolicies] });
 * ```
 */
export interface Policy {
  /** 1 to 64 lower-case letters, digits and dashes; recorded with each decision. */
  readonly name: string;
  /** Decides by writing into `context.draft`. */
  decide(context: PolicyContext): void;
}

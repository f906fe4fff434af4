import type { ShiftDecision, TopologyStrategy } from "@revoada/fabric";
import { refuseAsync, refusePromise, refuseUnknown } from "@revoada/utils";
import { autopilotPolicy } from "../policies/autopilot.ts";
import { formationPolicy } from "../policies/formation.ts";
import type { Policy } from "../policies/policy.ts";
import { replacementPolicy } from "../policies/replacement.ts";
import { checkedTopology } from "../strategies/checked.ts";
import { BrokenPolicyError, Draft } from "./draft.ts";
import { reactorLimits, type ReactorLimits } from "./limits.ts";
import type { Observation } from "./situation.ts";

/** Compares the formation with its desired shape and returns what to commit next. */
export interface TopologyReactor {
  /**
   * The decisions to commit now, in order; each one builds on those before it. Pure and idempotent. Throws `TOPOLOGY_BROKEN` if the topology gives
   * an invalid answer, and `TOPOLOGY_POLICY_BROKEN` if a policy does.
   *
   * Where the cluster has operator keys, decisions that need an approval come last, and none builds on another of them.
   *
   * At most one decision moves replicas, and one more of those that need an approval; none does until the log's configuration has followed the
   * formation. Each policy makes at most `maxDecisions`.
   */
  observe(observation: Observation): readonly ShiftDecision[];
}

/** Options of {@link topologyReactor}. */
export interface ReactorOptions {
  readonly topology: TopologyStrategy;
  /** Policies in evaluation order. Default: {@link defaultPolicies}. */
  readonly policies?: readonly Policy[];
  /** Overrides the limits of the strategy; see {@link reactorLimits}. */
  readonly limits?: Partial<ReactorLimits>;
}

/** The default policies: losses first, then the shape, then maintenance. */
export const defaultPolicies: readonly Policy[] = [replacementPolicy, formationPolicy, autopilotPolicy];

/**
 * The reactor of one topology. Keeps no state: damping reads only what the formation has committed. Throws `TOPOLOGY_POLICY_BROKEN`
 * for policies without a proper name, or two of one name, and `FABRIC_INVALID_VALUE` for an asynchronous one.
 */
export function topologyReactor(options: ReactorOptions): TopologyReactor {
  refuseUnknown("topologyReactor", options, ["topology", "policies", "limits"]);
  const topology = checkedTopology(options.topology);
  const policies = checkedPolicies(options.policies ?? defaultPolicies);
  return {
    observe(observation: Observation): readonly ShiftDecision[] {
      if (!observation.formation.nodes.has(observation.leader)) return [];
      const limits = reactorLimits(observation.strategy, options.limits);
      const draft = new Draft(observation, limits);
      for (const policy of policies) {
        draft.enter(policy.name);
        refusePromise(`policy ${policy.name}.decide`, policy.decide({ draft, observation, topology, limits }));
      }
      return [...draft.decisions, ...draft.withheld];
    },
  };
}

function checkedPolicies(policies: readonly Policy[]): readonly Policy[] {
  const names = new Set<string>();
  for (const policy of policies) {
    const { name } = policy;
    refuseAsync(`policy ${name}`, policy, ["decide"]);
    if (!/^[a-z][a-z0-9-]{0,63}$/.test(name)) throw new BrokenPolicyError(JSON.stringify(name), "has no proper name");
    if (names.has(name)) throw new BrokenPolicyError(name, "is there twice");
    names.add(name);
  }
  return [...policies];
}

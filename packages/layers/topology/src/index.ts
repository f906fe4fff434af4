/**
 * Decides which roles and seats the nodes of a cluster have, and what to do next when that changes.
 *
 * Everything here is pure. The transition table is part of `@revoada/fabric`, because verifiers of the chain need it too, and is exported again here.
 *
 * @packageDocumentation
 */
export { FormationRefusedError, IllegalTransitionError } from "@revoada/fabric";
export {
  applyFormationCommand,
  applyTransition,
  type FormationStep,
  genesisFormation,
  replicasOf,
} from "@revoada/fabric/formation";
export { autopilotPolicy } from "./policies/autopilot.ts";
export { formationPolicy } from "./policies/formation.ts";
export type { Policy, PolicyContext, PolicyDecision, PolicyDraft } from "./policies/policy.ts";
export { replacementPolicy } from "./policies/replacement.ts";
export { isFormed } from "./reactor/desired-shape.ts";
export { BrokenPolicyError } from "./reactor/draft.ts";
export { givenUpBy } from "./reactor/given-up.ts";
export { nextLeaderAction, type LeaderAction, type LeaderSituation } from "./reactor/leader-action.ts";
export { ReplicationObserver, type ReplicationStatus } from "./reactor/replication-observer.ts";
export { defaultReactorLimits, reactorLimits, type ReactorLimits } from "./reactor/limits.ts";
export { compareVersions } from "./reactor/migration.ts";
export { defaultPolicies, topologyReactor, type ReactorOptions, type TopologyReactor } from "./reactor/reactor.ts";
export { placementFault, type Place } from "./reactor/placement.ts";
export { memberKeys, type Observation } from "./reactor/situation.ts";
export { BrokenTopologyError, checkedTopology } from "./strategies/checked.ts";
export { shapedTopology, type Shape } from "./strategies/shape.ts";
export {
  cluster3mnw,
  meshAllPeers,
  pair,
  phalanx,
  phalanxMasters,
  quorum,
  quorum3m,
  solo,
  topologyByName,
  topologyNames,
  UnknownTopologyError,
  type MinNodesOptions,
} from "./strategies/strategies.ts";

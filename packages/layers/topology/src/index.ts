/**
 * Decides which roles and seats the nodes of a cluster have, and what to do next when that changes.
 *
 * Everything here is pure. The transition table is part of `@revoada/fabric`, because verifiers of the chain need it too, and is exported again here.
 *
 * @packageDocumentation
 */
export { applyTransition } from "@revoada/fabric/formation";
export { autopilotPolicy } from "./policies/autopilot.ts";
export { formationPolicy } from "./policies/formation.ts";
export type { Policy, PolicyContext } from "./policies/policy.ts";
export { replacementPolicy } from "./policies/replacement.ts";
export { reactorLimits, type ReactorLimits } from "./reactor/limits.ts";
export { defaultPolicies, type ReactorOptions, topologyReactor, type TopologyReactor } from "./reactor/reactor.ts";
export { memberKeys, type Observation } from "./reactor/situation.ts";
export { type Shape, shapedTopology } from "./strategies/shape.ts";
export {
  cluster3mnw,
  meshAllPeers,
  type MinNodesOptions,
  pair,
  phalanx,
  quorum,
  quorum3m,
  solo,
  topologyByName,
} from "./strategies/strategies.ts";

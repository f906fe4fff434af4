/**
 * The rules of the formation and its chain, as pure functions. Replicas, topologies and verifiers apply the same ones.
 *
 * @packageDocumentation
 */
export { needsApproval } from "./approval.ts";
export { allowCommand, type AllowedCommand, type ChainRuleState, type SealingVoters } from "./chain-rules.ts";
export { describeIncident, type IncidentText } from "./incident-text.ts";
export { applyFormationCommand, applyTransition, type FormationStep, genesisFormation, mayVote } from "./transition.ts";

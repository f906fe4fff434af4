/**
 * The rules of the formation and its chain, as pure functions. Replicas, topologies and verifiers apply the same ones.
 *
 * @packageDocumentation
 */
export { dealsRolesOrSeats, needsApproval } from "./approval.ts";
export {
  afterBlock,
  afterSeal,
  allowCommand,
  type AllowedCommand,
  type ChainRuleState,
  genesisRuleState,
  type SealingVoters,
} from "./chain-rules.ts";
export { maxDeclarationBytes, maxSwitchMs } from "./formation.ts";
export { describeIncident, type IncidentText } from "./incident-text.ts";
export { maxOperators } from "./operators.ts";
export { announcedRebootMs, maxRebootMs, rebootingKey } from "./rebooting.ts";
export { configurationOf, hasFollowed, replicasOf, sameReplicas } from "./replicas.ts";
export {
  applyFormationCommand,
  applyTransition,
  type FormationStep,
  genesisFormation,
  isRecovery,
  maxTransitionsPerCommand,
  mayVote,
} from "./transition.ts";
export { isVoteOnly, voteOnlyKey } from "./vote-only.ts";

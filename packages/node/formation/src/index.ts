/**
 * One member of a cluster, over layers that it is given: the replicated state machine, the formation loop, the chain, joining, orders and duties.
 *
 * `@revoada/cluster` supplies the layers for a real node.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { ClusterMember } from "./member.ts";
export { ClusterOperations, type LocalReplica } from "./operations.ts";
export { ChainArchiver, type ArchiverOptions, type PlannedSegment } from "./chain/archiver.ts";
export { fileArchive } from "./chain/file-archive.ts";
export { ClusterDeclaration, type TopologyResolver } from "./declaration.ts";
export { joinCluster, type Joined, type JoinOptions } from "./join/join.ts";
export { nameKey, takeoverAfterMs } from "./join/name-rules.ts";
export type { NodeNames } from "./join/node-names.ts";
export type { NodeRights } from "./join/node-rights.ts";
export type { TokenOptions } from "./join/tokens.ts";
export type { FullRights, FullRightsReason } from "./machine/full-rights.ts";
export type { Names } from "./machine/names.ts";
export { defaultHistoryLimits, defaultKeepBlocks } from "./defaults.ts";
export { checkDuty } from "./duties/check-duty.ts";
export { controllersDuty, type ChainLimits, type HistoryLimits } from "./duties/controllers.ts";
export type { DutyReport } from "./duties/duties.ts";
export type { DutyState } from "./duties/duty-runner.ts";
export {
  ArchiveBrokenError,
  ArchiveExistsError,
  ClusterAlreadyStartedError,
  ClusterIncompleteError,
  ClusterNotStartedError,
  CommandRefusedError,
  DeclarationMismatchError,
  DutyLostError,
  JoinRefusedError,
  JoinUnreachableError,
  NameLostError,
  NameTakenError,
  NewerCommandError,
  OperatorKeysError,
  SealIncompleteError,
  SignaturePromiseError,
  SnapshotInvalidError,
  StandaloneTopologyError,
  TopologyTooSmallError,
  UnknownFaceError,
} from "./errors.ts";
export { withheldReasons, type BrokenInvariant, type ClusterCondition, type ClusterHealth } from "./health.ts";
export { pendingUpgrade, releaseOf, type PendingUpgrade } from "./releases.ts";
export { declarationId } from "./active-declaration.ts";
export type { Decision } from "./machine/decision.ts";
export { commandCodec, commandKinds, openEnvelope, sealEnvelope, type CommandKind } from "./machine/envelope.ts";
export type { FormationState, SealingVoters } from "./machine/formation-state.ts";
export type { CommittedShift } from "./machine/recent-shifts.ts";
export { chainParts } from "./machine/kept-chain.ts";
export { ClusterMachine, type ClusterMachineOptions, type StateHash } from "./machine/machine.ts";
export { encodeTokenCommand, TokenRefusedError } from "./machine/token-machine.ts";
export type { OfflineOptions } from "./offline/offline-log.ts";
export { planRecovery, type RecoveryPlan } from "./offline/recover.ts";
export { planLoneRotation } from "./offline/rotate.ts";
export { SwitchWatch, type SwitchEnd } from "./loop/switch-watch.ts";
export type { ClockVerdict } from "./loop/clock-check.ts";
export type { DroppedShift, WaitingShift } from "./loop/waiting-shifts.ts";
export type { PendingApprovals } from "./operator/approval-server.ts";
export { shiftRoles, shiftVerbs, type ShiftOrder, type ShiftOutcome, type ShiftVerb } from "./operator/shift.ts";
export type {
  CatalogLayer,
  CatalogParts,
  ClusterLayers,
  ClusterOrigin,
  ConsensusParts,
  MembershipParts,
  RemoteFaceParts,
  SharedCatalogParts,
  ServedCatalog,
  ServeFaceParts,
  StateCheckSettings,
} from "./parts.ts";
export type { RunningCluster } from "./running.ts";
export type { Findings, HealthWatch, HealthWatchOptions, SlowDisk } from "./health-watch.ts";

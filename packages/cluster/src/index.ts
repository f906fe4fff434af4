/**
 * A cluster from a declaration: how it converges, which API it speaks, what shape it takes.
 *
 * This package composes layers that it is given and imports none of them. It holds the one replicated machine, the formation loop,
 * the seals and the join protocol.
 *
 * @packageDocumentation
 */
export { ChainArchiver, type ArchiverOptions, type PlannedSegment } from "../../formation/src/chain/archiver.ts";
export { fileArchive } from "../../formation/src/chain/file-archive.ts";
export { ClusterBuilder } from "./builder.ts";
export { Cluster } from "../../formation/src/operations.ts";
export { ClusterDeclaration, type TopologyResolver } from "../../formation/src/declaration.ts";
export { joinCluster, type Joined, type JoinOptions } from "../../formation/src/join/join.ts";
export { nameKey, takeoverAfterMs } from "../../formation/src/join/name-rules.ts";
export type { NodeNames } from "../../formation/src/join/node-names.ts";
export type { NodeRights } from "../../formation/src/join/node-rights.ts";
export type { FullRights, FullRightsReason } from "../../formation/src/machine/full-rights.ts";
export type { Names } from "../../formation/src/machine/names.ts";
export {
  controllersDuty,
  defaultHistoryLimits,
  defaultKeepBlocks,
  type ChainLimits,
  type HistoryLimits,
} from "../../formation/src/duties/controllers.ts";
export type { DutyReport } from "../../formation/src/duties/duties.ts";
export type { DutyState } from "../../formation/src/duties/duty-runner.ts";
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
} from "../../formation/src/errors.ts";
export { withheldReasons, type BrokenInvariant, type ClusterCondition, type ClusterHealth } from "../../formation/src/health.ts";
export { declarationId } from "../../formation/src/active-declaration.ts";
export type { Decision } from "../../formation/src/machine/decision.ts";
export { commandCodec, commandKinds, openEnvelope, sealEnvelope, type CommandKind } from "../../formation/src/machine/envelope.ts";
export type { FormationState, SealingVoters } from "../../formation/src/machine/formation-state.ts";
export type { CommittedShift } from "../../formation/src/machine/recent-shifts.ts";
export { chainParts } from "../../formation/src/machine/kept-chain.ts";
export { ClusterMachine, type ClusterMachineOptions, type StateHash } from "../../formation/src/machine/machine.ts";
export { encodeTokenCommand, TokenRefusedError } from "../../formation/src/machine/token-machine.ts";
export type { OfflineOptions } from "../../formation/src/offline/offline-log.ts";
export { planRecovery, type RecoveryPlan } from "../../formation/src/offline/recover.ts";
export { planLoneRotation } from "../../formation/src/offline/rotate.ts";
export { SwitchWatch, type SwitchEnd } from "../../formation/src/loop/switch-watch.ts";
export type { ClockVerdict } from "../../formation/src/loop/clock-check.ts";
export type { DroppedShift, WaitingShift } from "../../formation/src/loop/waiting-shifts.ts";
export type { PendingApprovals } from "../../formation/src/operator/approval-server.ts";
export { shiftRoles, shiftVerbs, type ShiftOrder, type ShiftOutcome, type ShiftVerb } from "../../formation/src/operator/shift.ts";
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
} from "../../formation/src/parts.ts";
export type { RunningCluster } from "../../formation/src/running.ts";
export type { Findings, HealthWatch, HealthWatchOptions, SlowDisk } from "../../formation/src/health-watch.ts";

/** For Revoada's own packages. Any release may change it. */
export { declarationId } from "../active-declaration.ts";
export { ChainArchiver } from "../chain/archiver.ts";
export { fileArchive } from "../chain/file-archive.ts";
export { checkDuty } from "../duties/check-duty.ts";
export type { DutyReport } from "../duties/duties.ts";
export {
  ClusterAlreadyStartedError,
  ClusterIncompleteError,
  ClusterNotStartedError,
  DeclarationMismatchError,
  JoinRefusedError,
  JoinUnreachableError,
  NameLostError,
  NameTakenError,
  OperatorKeysError,
  ReleaseTooOldError,
  UnknownFaceError,
} from "../errors.ts";
export { type BrokenInvariant, type ClusterHealth, withheldReasons } from "../health.ts";
export { nameKey, takeoverAfterMs } from "../join/name-rules.ts";
export { NodeNames } from "../join/node-names.ts";
export { SwitchWatch } from "../loop/switch-watch.ts";
export type { DroppedShift, WaitingShift } from "../loop/waiting-shifts.ts";
export type { Decision } from "../machine/decision.ts";
export { commandCodec, type CommandKind, commandKinds, sealEnvelope } from "../machine/envelope.ts";
export type { FormationState } from "../machine/formation-state.ts";
export type { FullRightsReason } from "../machine/full-rights.ts";
export { chainParts } from "../machine/kept-chain.ts";
export { ClusterMachine } from "../machine/machine.ts";
export { encodeTokenCommand } from "../machine/token-machine.ts";
export { shiftRoles, shiftVerbs } from "../operator/shift.ts";
export type { CatalogLayer, ClusterOrigin, ConsensusParts, MembershipParts, SharedCatalogParts } from "../parts.ts";
export { type PendingUpgrade, pendingUpgrade, releaseOf } from "../version/releases.ts";

/** For Revoada's own packages: what a command needs, which loads little. Any release may change it. */
export type { AuditOptions } from "../audit/options.ts";
export type { AuditReport } from "../audit/report.ts";
export { nodeNamePattern } from "../checks.ts";
export type { OperatorReport, PendingReport } from "../control/approval-control.ts";
export type { BlockLine, ChainReport, ExplainReport } from "../control/chain-report.ts";
export type { ArchiveReport, HealthReport } from "../control/control.ts";
export type { UserOrder } from "../control/credential-control.ts";
export type { ShiftReport, TokenLine } from "../control/operator-control.ts";
export type { DeclarationReport, ProgressReport, ShiftLine, SwitchReport } from "../control/switch-control.ts";
export { findSocket, foundedMark, resetMark } from "../data-directory/paths.ts";
export {
  defaultListen,
  defaultPort,
  defaultStateCheckSeconds,
  retentionDefaults,
  snapshotDefaults,
} from "../defaults.ts";
export {
  CliFileError,
  CliFileTooLargeError,
  DataUnavailableError,
  NameChangedError,
  NodeFailedError,
  NodeLeftError,
  NotInitialisedError,
  OtherClusterError,
  OtherStoreError,
  ServiceMissingError,
  stopAndReset,
} from "../errors.ts";
export { readBounded } from "../files.ts";
export type { FormationReport, MemberStatusLine } from "../monitoring/status.ts";
export { areVotersChanging } from "../monitoring/voters.ts";
export type { MethodReport } from "../service-set.ts";
export { version } from "../version.ts";

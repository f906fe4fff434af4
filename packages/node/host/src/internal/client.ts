/** For Revoada's own packages: what a command needs, which loads little. Any release may change it. */
export type { AuditOptions } from "../audit/options.ts";
export type { AuditReport } from "../audit/report.ts";
export { nodeNamePattern } from "../checks.ts";
export type { BlockLine, ChainReport, ExplainReport } from "../control/chain-report.ts";
export type {
  ArchiveReport,
  DeclarationReport,
  HealthReport,
  NodeIdentity,
  OperatorReport,
  PendingReport,
  ProgressReport,
  ShiftLine,
  ShiftReport,
  SwitchReport,
  TokenLine,
} from "../control/reports.ts";
export { findSocket, foundedMark, resetMark } from "../data-directory/paths.ts";
export {
  defaultListen,
  defaultMembershipTimeoutMs,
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

/**
 * What a tool needs to find a node and read its reports. It loads none of the node.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { defaultPodRange, FacePackageError, PackageMissingError, type ServiceProblem } from "@revoada/fabric";
export { refuseUnknown, toPlain } from "@revoada/fabric/util";
export type { NetworkPolicyReport, RuntimeReport } from "@revoada/pod-host";
export {
  type AddressMove,
  type AddressOrder,
  type AddressReport,
  type NetworkReport,
  type PathLine,
  checkAddressPool,
  type MoveProgress,
  type PodOrder,
  type PoolSurroundings,
  type VolumeLine,
} from "@revoada/pod-host/client";
export type { AuditReport, AuditSearch } from "./audit/report.ts";
export { nodeNamePattern } from "./checks.ts";
export type { BlobLine, ProviderLine, Removal } from "./services/content/blob-verbs.ts";
export type { OperatorReport, PendingReport } from "./control/approval-control.ts";
export type { BlockLine, ChainReport, ExplainReport } from "./control/chain-report.ts";
export type { ArchiveReport, HealthReport } from "./control/control.ts";
export type { UserOrder } from "./control/credential-control.ts";
export type { ShiftReport, TokenLine } from "./control/operator-control.ts";
export type { DeclarationReport, ProgressReport, ShiftLine, SwitchReport } from "./control/switch-control.ts";
export type { NodeFile } from "./data-directory/node-file.ts";
export { dataPaths, findSocket, foundedMark, resetMark, type DataPaths } from "./data-directory/paths.ts";
export {
  defaultListen,
  defaultPort,
  defaultStateCheckSeconds,
  retentionDefaults,
  snapshotDefaults,
} from "./defaults.ts";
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
} from "./errors.ts";
export type { FaceReport } from "./faces/face-host.ts";
export { readBounded } from "./files.ts";
export type { FormationLine, FormationReport, MemberStatusLine } from "./monitoring/status.ts";
export { areVotersChanging } from "./monitoring/voters.ts";
export type { UpgradeReport } from "./monitoring/upgrade.ts";
export type { LastBackup, LastBackups, LostVolume, RemovalPlan, RemovalTarget } from "./services/removal/reports.ts";
export type { NodeStatus } from "./services/released/types.ts";
export type { MethodReport, ServiceReport } from "./service-set.ts";
export type { RestartReport } from "./thread/task-runner.ts";
export { localSnapshots, type LocalSnapshot } from "./services/snapshots/files.ts";
export { version } from "./version.ts";

/**
 * What a tool needs to find a node and read its reports. It loads none of the node.
 *
 * @packageDocumentation
 */
export { checkAddressPool, type PoolSurroundings } from "../../pod-host/src/addresses/core/pool.ts";
export type { AddressOrder, AddressReport } from "../../pod-host/src/addresses/report.ts";
export type { AuditReport, AuditSearch } from "./audit/report.ts";
export { nodeNamePattern, refuseUnknown } from "./checks.ts";
export type { BlobLine, ProviderLine, Removal } from "./services/content/blob-verbs.ts";
export type { OperatorReport, PendingReport } from "./control/approval-control.ts";
export type { BlockLine, ChainReport, ExplainReport } from "./control/chain-report.ts";
export type { ArchiveReport, HealthReport } from "./control/control.ts";
export type { UserOrder } from "./control/credential-control.ts";
export type { ShiftReport, TokenLine } from "./control/operator-control.ts";
export { toPlain } from "./control/plain.ts";
export type { PodOrder } from "../../pod-host/src/pods/pod-control.ts";
export type { DeclarationReport, ProgressReport, ShiftLine, SwitchReport } from "./control/switch-control.ts";
export type { NodeFile } from "./data-directory/node-file.ts";
export { dataPaths, findSocket, foundedMark, resetMark, type DataPaths } from "./data-directory/paths.ts";
export { defaultListen, defaultPodRange, defaultPort, defaultStateCheckSeconds, snapshotDefaults } from "./defaults.ts";
export {
  CliFileError,
  CliFileTooLargeError,
  DataUnavailableError,
  FacePackageError,
  NameChangedError,
  NodeFailedError,
  NodeLeftError,
  NotInitialisedError,
  OtherClusterError,
  OtherStoreError,
  PackageMissingError,
} from "./errors.ts";
export type { FaceReport } from "./faces/face-host.ts";
export { readBounded } from "./files.ts";
export type { FormationLine, FormationReport, MemberStatusLine, NodeStatus } from "./monitoring/status.ts";
export type { UpgradeReport } from "./monitoring/upgrade.ts";
export type { LastBackup, LostVolume, RemovalPlan, RemovalTarget } from "./services/removal/reports.ts";
export type { NetworkPolicyReport, RuntimeReport, ServiceProblem } from "./service.ts";
export type { MethodReport, ServiceReport } from "./service-set.ts";
export type { RestartReport } from "./thread/task-runner.ts";
export { localSnapshots, type LocalSnapshot } from "./services/snapshots/files.ts";
export { version } from "./version.ts";
export type { MoveProgress, VolumeLine } from "../../pod-host/src/volumes/reports.ts";

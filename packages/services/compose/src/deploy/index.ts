/**
 * Deploys a Compose project and looks after it, as a client of a Kubernetes API. It reads the caller's files and runs Docker Compose.
 *
 * @packageDocumentation
 */
export type { Caller, DeployEvent } from "./caller.ts";
export type { ApiCall, ClusterClient, CommandStream, RemoteCommand } from "./client.ts";
export { type ContainerList, type ContainerSummary, listContainers } from "./containers.ts";
export type { ContainerState } from "./container-states.ts";
export type { ServicePath } from "./copy/access.ts";
export { copyFromService, type CopyOptions } from "./copy/copy.ts";
export { type FileEntry, listFiles, listVolumePaths } from "./copy/list.ts";
export type { KeptVolume } from "./deleted/choice.ts";
export type { Deletion } from "./deleted/deletions.ts";
export type { DiscardOptions } from "./deleted/discard.ts";
export type { Removal, RemovalOptions } from "./deleted/remove.ts";
export type { UndeleteOptions, Undeletion } from "./deleted/undelete.ts";
export { type DownOptions, isCopyOfProject } from "./down.ts";
export { execInService, type ExecOptions } from "./exec.ts";
export type { ExportOptions, ExportResult } from "./export/export.ts";
export type { ExportedVolume, ExportManifest } from "./export/manifest.ts";
export { type ProjectHistory, readHistory } from "./history/project-history.ts";
export { planRollback, type RollbackOptions, type RollbackPlan } from "./history/rollback.ts";
export { checkDirectory } from "./identity/own-directory.ts";
export {
  copyIntoService,
  discardDeleted,
  exportProject,
  removeFromProject,
  takeDown,
  undeleteVolumes,
} from "./lease/operations.ts";
export type { LifeOptions } from "./life/choice.ts";
export { removeServices, stopProject } from "./life/stop.ts";
export { restartProject, startProject } from "./life/start.ts";
export { ComposeProgram, type ProjectSource } from "./local/compose-program.ts";
export { translateProject } from "./local/translation.ts";
export { type LogOptions, readLogs } from "./logs.ts";
export { type ConfirmLosses, type DataLoss, lossOfClaim } from "./losses.ts";
export type { ProjectTarget } from "./project-api.ts";
export { listProjects, type ProjectSummary } from "./projects.ts";
export { type PullOptions, pullProject } from "./pull-project.ts";
export type { DeployOutcome } from "./reach/outcome.ts";
export type { RunOptions } from "./run/options.ts";
export { runOneOff, type RunResult } from "./run/run.ts";
export type { Change } from "./up/changes.ts";
export { type DeploymentPlan, deployProject, planDeployment } from "./up/deployment.ts";
export type { DeployOptions } from "./up/options.ts";

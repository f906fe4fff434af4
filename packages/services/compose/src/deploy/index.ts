/**
 * Deploys a Compose project and looks after it, as a client of a Kubernetes API. It reads the caller's files and runs Docker Compose.
 *
 * @packageDocumentation
 */
export type { Caller, DeployEvent } from "./api/caller.ts";
export type { ApiCall, ClusterClient, CommandStream, RemoteCommand } from "./api/client.ts";
export { type ProjectHistory, readHistory } from "./history/project-history.ts";
export { planRollback, type RollbackOptions, type RollbackPlan } from "./commands/rollback/rollback.ts";
export { removeFromProject, undeleteVolumes } from "./commands/leased.ts";
export { ComposeProgram, type ProjectSource } from "./local/compose-program.ts";
export type { ProjectTarget } from "./api/project-api.ts";
export type { DeployOutcome } from "./network/outcome.ts";
export { type DeploymentPlan, deployProject, planDeployment } from "./commands/up.ts";
export type { DeployOptions } from "./deployment/options.ts";

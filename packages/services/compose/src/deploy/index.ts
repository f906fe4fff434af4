/**
 * Deploys a Compose project and looks after it, as a client of a Kubernetes API. It reads the caller's files and runs Docker Compose.
 *
 * @packageDocumentation
 */
export type { Caller, DeployEvent } from "./caller.ts";
export type { ApiCall, ClusterClient, CommandStream, RemoteCommand } from "./client.ts";
export { type ProjectHistory, readHistory } from "./history/project-history.ts";
export { planRollback, type RollbackOptions, type RollbackPlan } from "./history/rollback.ts";
export { removeFromProject, undeleteVolumes } from "./lease/operations.ts";
export { ComposeProgram, type ProjectSource } from "./local/compose-program.ts";
export type { ProjectTarget } from "./project-api.ts";
export type { DeployOutcome } from "./reach/outcome.ts";
export { type DeploymentPlan, deployProject, planDeployment } from "./up/deployment.ts";
export type { DeployOptions } from "./up/options.ts";

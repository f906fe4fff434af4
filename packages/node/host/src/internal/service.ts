/** For Revoada's own packages: what the built-in services use of a running host. Any release may change it. */
export type { Rule } from "../audit/call.ts";
export { overlay } from "../audit/intercept.ts";
export { outcomeOf } from "../audit/http-requests.ts";
export { verifierAtBase } from "../control/chain-report.ts";
export { requireUnlimited, resolveNode } from "../control/operator-control.ts";
export { runFaceControllers } from "../faces/face-controllers.ts";
export { untilExists } from "../faces/triggers.ts";
export type { NodeFeatures, NodeRights, ServiceList } from "../host-parts.ts";
export type { CoreStatus } from "../monitoring/status.ts";
export { describeUpgrade } from "../monitoring/upgrade.ts";
export type { CoreNode } from "../node-process.ts";
export { coreOptionNames } from "../options.ts";
export { advertisedAddresses } from "../peers/addresses.ts";
export { apiProbeKey, type CoreContext, faceCatalogKey, hasRuntimeKey, hasVolumesKey } from "../service.ts";
export { callOverview, forwardedOverview } from "../thread/forwarded-overview.ts";
export { TaskRunner } from "../thread/task-runner.ts";
export { runTask, type ServiceTask, type ServiceTaskParts, type Task, type TaskServices } from "../thread/task.ts";

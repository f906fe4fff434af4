/** For Revoada's own packages: the parts of the node agent. Any release may change it. */
export { AgentError } from "../agent/calls/call-errors.ts";
export { measureDirectories, reserveOf } from "../agent/eviction/disk-usage.ts";
export { removeDevices } from "../agent/node-devices.ts";
export { staticPodProblem } from "../agent/pods/static-pods.ts";
export { openProcessRuntime } from "../agent/processes/process-runtime.ts";
export { refuseOldSupervisor } from "../agent/processes/supervisor-socket.ts";
export { removePluginMounts } from "../agent/volumes/volume-plugins.ts";
export { archiveLimitOf } from "../contract/archive-limit.ts";
export { backupNotice, type BackupNotice, readBackupNotice } from "../contract/backup-notice.ts";
export { lostJobsAnnotation, needsCopies, writesCopiedCondition } from "../contract/job-copies.ts";
export { externalClaimAnnotation, movedVolume } from "../contract/local-volume.ts";
export { offeredPatienceMs, parsePatience } from "../contract/patience.ts";
export { defaultUserPolicy } from "../core/agent/user-policy.ts";
export { displacedPod } from "../core/controllers/displaced-pods.ts";
export { readObject } from "../core/engine/indexed.ts";
export { FailoverFit } from "../core/scheduler/failover-fit.ts";
export { whyNotOn } from "../core/scheduler/fit.ts";
export { isInTopology } from "../core/scheduler/volume-filters.ts";

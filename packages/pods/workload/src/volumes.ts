/**
 * What a node needs to move local volumes. Apart from `/conventions`, so that only a move loads the scheduler's filters.
 *
 * @packageDocumentation
 */
export { type BackupNotice, backupNotice, readBackupNotice } from "./contract/backup-notice.ts";
export { measureDirectories, reserveOf } from "./agent/eviction/disk-usage.ts";
export { archiveLimitOf } from "./contract/archive-limit.ts";
export { grantedAnnotation } from "./contract/external-volume.ts";
export { externalClaimAnnotation, movedVolume } from "./contract/local-volume.ts";
export { parsePatience } from "./contract/patience.ts";
export { machineIdsOf } from "./contract/registered-node.ts";
export { displacedPod } from "./core/controllers/displaced-pods.ts";
export { readObject } from "./core/engine/indexed.ts";
export { FailoverFit } from "./core/scheduler/failover-fit.ts";
export { whyNotOn } from "./core/scheduler/fit.ts";
export { isInTopology } from "./core/scheduler/volume-filters.ts";
export { lostJobsAnnotation, needsCopies, writesCopiedCondition } from "./contract/job-copies.ts";

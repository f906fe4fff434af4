/** For Revoada's own packages. Any release may change it. */
export type { ScheduledRun, SchedulingModule } from "../contract/scheduled-run.ts";
export { withCountedPods } from "../core/admission/face-pods.ts";
export { excuses, excusingRefs } from "../core/agent/excused-dependencies.ts";
export { ObjectIndex } from "../core/engine/object-index.ts";
export { externalUsesOf } from "../core/storage/external-uses.ts";
export { whyVolumeStays } from "../core/storage/fencing.ts";
export { ControllerDryRun, type DryRunContext, indexObjects } from "../driver/dry-run.ts";
export { nextTime } from "../driver/next-time.ts";

/**
 * The controllers and the scheduler on a copy of the state, driven step by step.
 *
 * @packageDocumentation
 */
export type { StartDependency } from "./contract/docker-options.ts";
export type { ScheduledRun, SchedulingModule } from "./contract/scheduled-run.ts";
export { withCountedPods } from "./core/admission/face-pods.ts";
export { startDependenciesOf } from "./core/agent/docker-options.ts";
export { excuses, excusingRefs } from "./core/agent/excused-dependencies.ts";
export type { ObjectIndex } from "./core/engine/object-index.ts";
export { missingImages } from "./core/images/availability.ts";
export { externalUsesOf } from "./core/storage/external-uses.ts";
export { whyVolumeStays } from "./core/storage/fencing.ts";
export { ControllerDryRun, type DryRunContext, indexObjects } from "./driver/dry-run.ts";

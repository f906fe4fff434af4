/**
 * Reboots the machines of a cluster in turn, on an order or in a window, while their apps run elsewhere.
 *
 * @packageDocumentation
 */
export type { RebootWindow } from "./core/window.ts";
export type { RebootPlan } from "./methods.ts";
export type { PlannedReboot } from "./plan.ts";
export type { RebootReport, RunReport } from "./report.ts";
export { type RebootOptions, reboots } from "./service.ts";

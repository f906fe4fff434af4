/**
 * Deprecated: these names are public now, in the entry points that they come from here.
 *
 * @packageDocumentation
 */
export * from "./admission.ts";
export * from "./conventions.ts";
export * from "./metrics.ts";
export * from "./pods.ts";
export * from "./rights.ts";
export { EventWriter } from "./controller.ts";

/**
 * Starts system programs without a fork of this process, which would stall its event loop for milliseconds.
 *
 * @packageDocumentation
 */
export { launch, type LaunchOptions } from "./launch.ts";
export { launchPiped, type PipedProgram } from "./piped.ts";
export type { Outcome } from "./shell.ts";

/**
 * What commands share with the packages that do their work.
 *
 * @packageDocumentation
 */
export { type ProgramContext, type ProgramOptions, type ProgramResult, runProgram } from "./run-program.ts";
export { formatBytes, formatSpan } from "./units.ts";

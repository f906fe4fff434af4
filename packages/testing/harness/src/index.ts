/**
 * What tests, benchmarks and the demonstration need wherever their daemons run: the program, free ports, and waiting.
 *
 * @packageDocumentation
 */
export { stablePort } from "./ports.ts";
export {
  bundleInto,
  bundler,
  nodeArguments,
  program,
  programInGuest,
  programOf,
  repository,
  sourceMain,
} from "./program.ts";
export { closely, deadlineMs, eventually, until, type WaitOptions, WaitTimeoutError } from "./waiting.ts";

/**
 * What tests, benchmarks and the demonstration need wherever their daemons run: programs, objects, free ports, and waiting.
 *
 * @packageDocumentation
 */
export { pathOf, whyMissing } from "./host-programs.ts";
export { applyObjects, listObjects } from "./objects.ts";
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
export { atMost, closely, deadlineMs, eventually, until, type WaitOptions } from "./waiting.ts";

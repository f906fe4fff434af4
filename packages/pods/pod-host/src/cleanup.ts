/**
 * Removes what a stopped node has left on its machine.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { containerDirectory, networkDirectory, removeContainers, removePodNetwork } from "./pods/container-runtime.ts";
export { keepVolumes } from "./pods/local-volumes.ts";
export { processDirectory, stopProcesses } from "./pods/process-runtime.ts";

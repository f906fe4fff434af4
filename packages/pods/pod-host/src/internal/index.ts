/** For Revoada's own packages. Any release may change it. */
export { claimKind, readClaim } from "../addresses/core/claim.ts";
export { type AddressFate, forecastAddress } from "../addresses/core/forecast.ts";
export { containerDirectory, networkDirectory, removeContainers, removePodNetwork } from "../pods/container-runtime.ts";
export { keepVolumes } from "../pods/local-volumes.ts";
export { processDirectory, stopProcesses } from "../pods/process-runtime.ts";
export type { RuntimeContext } from "../pods/runtime-plugin.ts";

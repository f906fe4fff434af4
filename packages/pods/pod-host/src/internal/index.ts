/** For Revoada's own packages. Any release may change it. */
export { claimKind, readClaim } from "../addresses/core/claim.ts";
export { type AddressFate, forecastAddress } from "../addresses/core/forecast.ts";
export { addressFitProtocol, foundedKey, type NodeRegistry, programsKey, registryKey } from "../keys.ts";
export { containerDirectory, networkDirectory, removeContainers, removePodNetwork } from "../pods/container-runtime.ts";
export { keepVolumes } from "../pods/local-volumes.ts";
export { processDirectory, stopProcesses } from "../pods/process-runtime.ts";
export type { RuntimeContext } from "../pods/runtime-plugin.ts";
export { programMembers } from "../program-members.ts";
export type { NetworkPolicyReport, NodePrograms, RuntimeReport } from "../programs.ts";
export { type StandbyAccess, standbyKey, type StandbyMoveOptions } from "../volumes/standby-access.ts";

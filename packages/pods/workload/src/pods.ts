/**
 * What a pod asks of its node: resources, claims, capabilities, isolation and directories.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { capabilityName, capabilityNames, harmlessCapability } from "./core/agent/capabilities.ts";
export { confinementHandler, confinementOptions, nodeTarAnnotation, nodeTarPath } from "./contract/docker-options.ts";
export { deviceRulePattern, deviceRuleRefusal } from "./core/agent/docker-confinement.ts";
export { seccompProfileProblem, startDependenciesOf } from "./core/agent/docker-options.ts";
export { isolationAnnotation, type UnenforcedField, unenforcedFields } from "./core/agent/isolation.ts";
export { scratchDirectoryOf, userDirectories, type UserPlaces } from "./core/agent/user-directories.ts";
export { referencedSources } from "./core/agent/volume-files.ts";
export { claimRefsOf } from "./core/engine/pod-claims.ts";
export { volumeFilter } from "./core/scheduler/face-volumes.ts";
export { isSingleWriter } from "./core/storage/external-uses.ts";
export { demandOf } from "./core/scheduler/demand.ts";

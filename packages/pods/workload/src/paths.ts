/**
 * What probes have found out about the pod network, as every node reads it from gossip. Not covered by semver.
 *
 * @packageDocumentation
 */
export { hasLastingNetworkFault, networkTaint } from "./contract/network-fault.ts";
export { encodePathReport, type PathOutcome, type PathReport, podPathsKey } from "./contract/path-report.ts";
export { PodPaths } from "./contract/pod-paths.ts";

/**
 * Which voters reach each other directly, by the probes whose results they gossip, how a probe leaves its machine, and where visitors come in. Not covered by semver.
 *
 * @packageDocumentation
 */
export { encodePaths, pathsKey, type ProbeOutcome } from "./path-facts.ts";
export {
  encodePublicAddress,
  isVisitable,
  type PublicAddress,
  publicAddressKey,
  publicAddressOf,
} from "./public-address.ts";
export { cutPairs, type CutPair, type PathNodes, type VoterPath, voterPaths } from "./voter-paths.ts";
export { visitorPorts } from "./visitor-ports.ts";

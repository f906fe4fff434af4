/** For Revoada's own packages. Any release may change it. */
export { auditOffline } from "../audit/offline.ts";
export { startFormingControl } from "../control/forming-control.ts";
export {
  DataDirectory,
  readFormerIds,
  readNodeFile,
  refuseForeignDirectory,
} from "../data-directory/data-directory.ts";
export { loadPeers } from "../data-directory/peers-file.ts";
export { markRolledBack } from "../data-directory/stamp.ts";
export type { NodeLayers } from "../layers.ts";
export { checkExpectation, parseExpectedNodes } from "../start/expect/expectation.ts";
export { openIdentity, parseJoinToken } from "../start/prepare.ts";
export { groupIdOf } from "../start/prepared-node.ts";

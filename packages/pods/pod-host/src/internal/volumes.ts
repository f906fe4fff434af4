/** For Revoada's own packages. Any release may change it. */
export { whyDiskMissing } from "../pods/volume-disk.ts";
export { inspectNode } from "../volumes/answers.ts";
export { pack, unpack } from "../volumes/archive.ts";
export { ClaimHold, holdClaims } from "../volumes/claim-hold.ts";
export { allStored, claimsOf, readClaim, type Stored, usersOf } from "../volumes/claims.ts";
export { type ClaimName, claimText, isTrusted, volumeDirectory, type VolumeNode } from "../volumes/context.ts";
export { claimDirectories } from "../volumes/directories.ts";
export { VolumeError } from "../volumes/errors.ts";
export { readPointFiles } from "../volumes/files/of-point.ts";
export type { FileLine } from "../volumes/files/order.ts";
export { saveFetched, writeFetched } from "../volumes/files/receive.ts";
export { storedLines } from "../volumes/list.ts";
export { checkPods } from "../volumes/move-plan.ts";

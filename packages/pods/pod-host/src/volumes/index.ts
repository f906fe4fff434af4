/**
 * Local volumes, for services that list, copy or replace them.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { whyDiskMissing } from "../pods/volume-disk.ts";
export { inspectNode, type Inspection } from "./answers.ts";
export { pack, unpack } from "./archive.ts";
export { parseClaimName } from "./calls.ts";
export { acquireHold, type ClaimHold, holdClaims, type HoldOptions } from "./claim-hold.ts";
export { allStored, claimsOf, readClaim, type Stored, usersOf } from "./claims.ts";
export { type ClaimName, claimText, isTrusted, volumeDirectory, type VolumeNode } from "./context.ts";
export { newCopy, type NewCopy } from "./copies.ts";
export { VolumeError, type VolumeErrorCode } from "./errors.ts";
export { readPointFiles } from "./files/of-point.ts";
export type { FileLine } from "./files/order.ts";
export { type Destination, saveFetched, writeFetched } from "./files/receive.ts";
export { storedLines } from "./list.ts";
export { checkPods } from "./move-plan.ts";
export type { MoveProgress, VolumeLine } from "./reports.ts";

/**
 * Local volumes, for services that list, copy or replace them.
 *
 * @packageDocumentation
 */
export { pack, unpack } from "./archive.ts";
export { type ClaimHold, holdClaims, type HoldOptions } from "./claim-hold.ts";
export { allStored } from "./claims.ts";
export { type ClaimName, isTrusted, volumeDirectory, type VolumeNode } from "./context.ts";
export { newCopy, type NewCopy } from "./copies.ts";
export { storedLines } from "./list.ts";

/**
 * Key spaces: the client, and what a catalog needs to answer it.
 *
 * @packageDocumentation
 */
export { keySpace } from "./client.ts";
export { checkSpaceGrant, missingLease, planTransaction, spaceEntryBytes } from "./plan.ts";
export type { SpaceChange, SpacePlan, SpaceView, SpaceWork } from "./plan.ts";
export { checkSpaceOwner, isInSpaceRange } from "./check.ts";
export {
  decodeSpaceAnswer,
  encodeSpaceAnswer,
  encodeSpaceRefusal,
  type SpaceAnswers,
  type SpaceChanges,
} from "./answers.ts";
export { decodeSpaceRequest, encodeSpaceRequest, isSpaceWrite, type SpaceRequest } from "./requests.ts";

/** For Revoada's own packages. Any release may change it. */
export { cborKeys, decodeCbor, decodeCborInPlace, encodeCbor } from "../cbor/cbor.ts";
export { cborMajor, cborSimple, maxHeadBytes } from "../cbor/head.ts";
export { sessionSettings, sessionTimings, type SessionTimings } from "../declaration/session-timings.ts";
export { autopilotNumbers, autopilotSwitches, parseAutopilot } from "../declaration/strategy-parse.ts";
export { describeShape, describeValue } from "../errors.ts";
export { dealsRolesOrSeats } from "../formation/approval.ts";
export { afterBlock, afterSeal, genesisRuleState } from "../formation/chain-rules.ts";
export { maxSwitchMs } from "../formation/formation.ts";
export { maxOperators } from "../formation/operators.ts";
export { announcedRebootMs, maxRebootMs, rebootingKey } from "../formation/rebooting.ts";
export { configurationOf, hasFollowed, sameReplicas } from "../formation/replicas.ts";
export { isRecovery, maxTransitionsPerCommand } from "../formation/transition.ts";
export { isVoteOnly, voteOnlyKey } from "../formation/vote-only.ts";
export { shortId } from "../ids.ts";
export {
  decodeSpaceAnswer,
  encodeSpaceAnswer,
  encodeSpaceRefusal,
  type SpaceAnswers,
  type SpaceChanges,
} from "../key-space/answers.ts";
export {
  checkLimit as checkSpaceLimit,
  checkSpaceOwner,
  checkTransaction as checkSpaceTransaction,
  isInSpaceRange,
} from "../key-space/check.ts";
export {
  checkSpaceGrant,
  meetsCondition,
  missingLease,
  planTransaction,
  type SpaceChange,
  spaceEntryBytes,
  type SpaceView,
  type SpaceWork,
} from "../key-space/plan.ts";
export {
  decodeSpaceRequest,
  encodeSpaceRequest,
  isSpaceCompaction,
  isSpaceRenewal,
  isSpaceWrite,
  type SpaceRequest,
  type SpaceTallies,
} from "../key-space/requests.ts";
export { firstSpaceRules, leaseKeysPageBytes, spaceHistoryLimit } from "../key-space/rules.ts";
export type { SpaceStepAnswer } from "../key-space/unread-results.ts";
export type { DiskOperation } from "../memory/memory-disk.ts";
export type { FramePassport, FrameShaper, FrameVerdict } from "../memory/pipe.ts";
export type { VirtualHost } from "../memory/virtual-clock.ts";
export { FacePackageError, PackageMissingError, UnknownIdError } from "../node-errors.ts";
export {
  findResourceRef,
  formatResourceRef,
  matchesSelector,
  nextMatchingKey,
  parseResourceSelector,
  resourceKeyMatcher,
  resourcePrefixes,
  resourceRange,
} from "../objects/resource-key.ts";
export type { ResourceWatchEvent } from "../objects/resource.ts";
export { contentProtocol } from "../seams/content-store.ts";
export { customDnsRef } from "../seams/dns-rules.ts";
export { compareTokens } from "../seams/lease.ts";
export { defaultPodRange, podAccessKey } from "../seams/node-keys.ts";
export { NodeRestrictedError } from "../seams/node-policy.ts";
export { parseObjectValue } from "../seams/objects.ts";

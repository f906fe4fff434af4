/**
 * Membership: scuttlebutt exchange of signed records, and failure detection that accounts for local stalls.
 *
 * {@link gossipMembership} runs over any `Transport` of `@revoada/fabric`. Views are hints; decisions go through
 * consensus.
 *
 * @packageDocumentation
 */
export {
  MembershipBadFrameError,
  MembershipInvalidValueError,
  MembershipOptionsError,
  MembershipQuotaError,
  MembershipStoppedError,
} from "./errors.ts";
export { gossipMembership, gossipProtocol } from "./gossip-membership.ts";
export { memberKeys, type MemberKey } from "./keys.ts";
export type { GossipMembershipOptions, SeedHint } from "./options.ts";

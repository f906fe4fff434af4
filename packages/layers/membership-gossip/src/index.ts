/**
 * Membership: scuttlebutt exchange of signed records, and failure detection that accounts for local stalls.
 *
 * {@link gossipMembership} runs over any `Transport` of `@revoada/fabric`. Views are hints; decisions go through
 * consensus.
 *
 * @packageDocumentation
 */
export { gossipMembership } from "./gossip-membership.ts";
export { type MemberKey, memberKeys } from "./keys.ts";
export type { GossipMembershipOptions } from "./options.ts";

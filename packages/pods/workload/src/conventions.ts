/**
 * The keys by which controllers and agents talk to each other.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { isDormant } from "./contract/dormant.ts";
export { claimKey, epochKey, sessionKey } from "./contract/session.ts";

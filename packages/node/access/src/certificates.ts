/**
 * A certificate authority without a cluster. It is apart from the root, because its library takes long to load.
 *
 * @packageDocumentation
 */
export { Authority, createAuthority } from "./authority.ts";
export { createRequest } from "./request.ts";

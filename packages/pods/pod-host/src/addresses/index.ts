/**
 * The cluster's pool of floating addresses. These work on any node, also on one that holds none.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { type AddressNode, setAddresses } from "./orders.ts";

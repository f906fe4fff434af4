/**
 * The cluster's pool of floating addresses. These work on any node, also on one that holds none.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { whyApiIsSilent } from "./api-address.ts";
export { answerAddressFit } from "./node-fits.ts";
export { type AddressNode, listAddresses, setAddresses } from "./orders.ts";

/**
 * Only what runs a node.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { hostNode } from "./start/host-node.ts";
export { runAgain } from "./start/run-again.ts";

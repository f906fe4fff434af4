/**
 * Only what runs a node. Unlike the root, it does not load what removes the programs of a stopped one.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { hostNode } from "./services/host-node.ts";
export { runAgain } from "./start/run-again.ts";

/**
 * Stores large catalog values as blobs. This entry point is small, so that a node can load the content store only when such a value appears.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { withLargeValues } from "./catalog.ts";
export type { ValueBlobs } from "./reference.ts";

/**
 * Stores large catalog values as blobs. This entry point is small, so that a node can load the content store only when such a value appears.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export type { BlobRef } from "../store/blob-writer.ts";
export { withLargeValues, withLargeWrites } from "./catalog.ts";
export { maxLargeValueBytes, mayBeLarge, type ValueBlobs, valueBytes } from "./reference.ts";

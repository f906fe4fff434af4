/**
 * Blobs that nodes fetch from each other, verified by their BLAKE3 hash.
 *
 * @packageDocumentation
 */
/** The name of this package. */
export const packageName: string = "@revoada/content-p2p";

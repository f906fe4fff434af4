/**
 * The service of blobs and images. It loads its code when the node starts.
 *
 * Plumbing between Revoada's packages. Programs import it from `@revoada/cluster`.
 *
 * @internal
 * @packageDocumentation
 */
export { content } from "./factory.ts";
export type { ContentOptions } from "./options.ts";

/**
 * Safe access to directories that programs can write to.
 *
 * @packageDocumentation
 */
export { type PinnedPath, pinPath } from "./pinned-path.ts";
export { removeTree } from "./remove-tree.ts";

/**
 * What a tool needs to find a node and read its reports. It loads none of the node.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export type { NodeFile } from "./data-directory/node-file.ts";
export { dataPaths, type DataPaths } from "./data-directory/paths.ts";

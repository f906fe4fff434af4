/**
 * Prints JSON and YAML without loading the other codecs.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { writeJson } from "./json-writer.ts";
export { writeYaml } from "./yaml/writer.ts";

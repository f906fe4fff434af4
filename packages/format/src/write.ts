/**
 * Prints JSON and YAML without loading the other codecs.
 *
 * @packageDocumentation
 */
export { writeJson } from "./json.ts";
export { writeYaml } from "./yaml/writer.ts";

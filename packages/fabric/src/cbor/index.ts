/**
 * The CBOR that layers store and send.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { CborReader } from "./reader.ts";
export { CborWriter } from "./writer.ts";

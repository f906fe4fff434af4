/**
 * The CBOR that layers store and send.
 *
 * @packageDocumentation
 */
export { beginsWithByteOrderMark } from "./cbor-text.ts";
export { decodeCbor, decodeCborInPlace, encodeCbor } from "./cbor.ts";

/**
 * Resources in a catalog: their keys, decoded objects, and private key spaces.
 *
 * @packageDocumentation
 */
export { objectCatalog, type ObjectCodec } from "./object-catalog.ts";
export { privateCatalog, privateKey } from "./private-keys.ts";
export { parseResourceRef, resourceKey } from "./resource-key.ts";
export { updateObject } from "./update-object.ts";

/**
 * YAML, JSON and native CBOR adapters behind one registry: text or bytes to resource documents and back, with positions in errors.
 *
 * @packageDocumentation
 */
export { Budget, spend } from "./budget.ts";
export { type EncodedDocument, encodeStoredBody } from "./encode-body.ts";
export { FormatInvalidError } from "./errors.ts";
export { readJson } from "./json-integers.ts";
export { jsonFormat } from "./json.ts";
export { writeJson } from "./json-writer.ts";
export { nativeFormat } from "./native.ts";
export { doubleOf, integerOf } from "./plain.ts";
export { defaultFormats, formatRegistry } from "./registry.ts";
export { decodeStored, encodeStored, storedBody, storedValue, type StoredValue } from "./stored.ts";
export { yamlFormat } from "./yaml.ts";
export { writeYaml } from "./yaml/writer.ts";

/**
 * YAML, JSON and native CBOR adapters behind one registry: text or bytes to resource documents and back, with positions in errors.
 *
 * @packageDocumentation
 */
export { Budget, BudgetExceededError, ifBrief, spend } from "./budget.ts";
export { type EncodedDocument, encodeStoredBody } from "./encode-body.ts";
export type { TextPosition } from "./errors.ts";
export {
  FormatEmptyError,
  FormatInvalidError,
  FormatUnsupportedError,
  isEmptyBody,
  StoredInvalidError,
  StoredNewerError,
} from "./errors.ts";
export { jsonFormat, writeJson } from "./json.ts";
export { readJson } from "./json-integers.ts";
export { nativeFormat } from "./native.ts";
export { doubleOf, integerOf, maxDepth, maxDocumentBytes, maxDocuments } from "./plain.ts";
export { defaultFormats, formatRegistry } from "./registry.ts";
export { inNamespace } from "./in-namespace.ts";
export { storedObjectCodec } from "./object-codec.ts";
export {
  bytesToConvert,
  decodeStored,
  encodeStored,
  storedAsValue,
  storedBody,
  storedMayHaveField,
  storedMayHaveText,
  type StoredValue,
  storedValue,
} from "./stored.ts";
export { decodeText } from "./text.ts";
export { yamlFormat } from "./yaml.ts";
export { writeYaml } from "./yaml/writer.ts";
export { readYaml, type YamlDocument } from "./yaml/reader.ts";
export { type AmbiguousScalar, ambiguousScalars } from "./yaml/ambiguous.ts";

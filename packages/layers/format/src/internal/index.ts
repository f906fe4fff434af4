/** For Revoada's own packages. Any release may change it. */
export { ifBrief } from "../budget.ts";
export type { CustomDnsNote } from "../corefile/custom-dns.ts";
export { isEmptyBody } from "../errors.ts";
export { inNamespace } from "../in-namespace.ts";
export { storedObjectCodec } from "../object-codec.ts";
export { maxDocumentBytes, maxDocuments } from "../plain.ts";
export { bytesToConvert, storedAsValue, storedMayHaveText } from "../stored.ts";
export { decodeText } from "../text.ts";
export { ambiguousScalars } from "../yaml/ambiguous.ts";
export { readYaml } from "../yaml/reader.ts";

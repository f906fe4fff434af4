/** For Revoada's own packages. Any release may change it. */
export { ifBrief } from "./budget.ts";
export type { CustomDnsNote } from "./corefile/custom-dns.ts";
export { isEmptyBody } from "./errors.ts";
export { requiredArgument } from "./hcl/body.ts";
export { HclValueError } from "./hcl/errors.ts";
export { MeteredRegex, regexReplace } from "./hcl/functions/regex.ts";
export { parseDurationNs } from "./hcl/functions/time.ts";
export { hclFunction, type HclFunction, type Spend } from "./hcl/scope.ts";
export { asBool, asInteger, asList, asObject, asString } from "./hcl/values.ts";
export { declarationBlocks } from "./hcl/variables.ts";
export { inNamespace } from "./in-namespace.ts";
export { storedObjectCodec } from "./object-codec.ts";
export { maxDocumentBytes, maxDocuments } from "./plain.ts";
export { bytesToConvert, storedAsValue, storedMayHaveText } from "./stored.ts";
export { decodeText } from "./text.ts";
export { ambiguousScalars } from "./yaml/ambiguous.ts";
export { readYaml } from "./yaml/reader.ts";

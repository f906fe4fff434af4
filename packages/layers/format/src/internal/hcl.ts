/** For Revoada's own packages: parts of HCL, which only Nomad's jobs need. Any release may change it. */
export { requiredArgument } from "../hcl/body.ts";
export { HclValueError } from "../hcl/errors.ts";
export { MeteredRegex, regexReplace } from "../hcl/functions/regex.ts";
export { parseDurationNs } from "../hcl/functions/time.ts";
export { hclFunction, type HclFunction, type Spend } from "../hcl/scope.ts";
export { asBool, asInteger, asList, asObject, asString } from "../hcl/values.ts";
export { declarationBlocks } from "../hcl/variables.ts";

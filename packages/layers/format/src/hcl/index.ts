/**
 * HCL2: parser, evaluator, printer and format adapter. A separate entry point, so that only its users load it.
 *
 * @packageDocumentation
 */
export { hclFormat } from "./adapter.ts";
export { checkBody, expandBlocks, type HclBodySchema, requiredArgument, type ScopedBlock } from "./body.ts";
export { HclError, HclValueError } from "./errors.ts";
export { evaluateAs, evaluateHcl } from "./evaluate.ts";
export { MeteredRegex, regexReplace } from "./functions/regex.ts";
export { parseDurationNs } from "./functions/time.ts";
export { hclToJson } from "./json.ts";
export { parseHcl, parseHclExpression } from "./parse.ts";
export { writeHcl } from "./print.ts";
export { type HclBudget, hclFunction, type HclFunction, type HclScope, type Spend } from "./scope.ts";
export type { HclAttribute, HclBlock, HclBody, HclExpression, HclLoop, HclRange, HclStep } from "./syntax.ts";
export { asBool, asInteger, asList, asObject, asString, type HclObject } from "./values.ts";
export { declarationBlocks, fileScope, type HclOptions } from "./variables.ts";

/**
 * HCL2: parser, evaluator, printer and format adapter. A separate entry point, so that only its users load it.
 *
 * @packageDocumentation
 */
export { hclFormat } from "./adapter.ts";
export { checkBody, expandBlocks, type HclBodySchema, type ScopedBlock } from "./body.ts";
export { HclError } from "./errors.ts";
export { evaluateAs } from "./evaluate.ts";
export { hclToJson } from "./json.ts";
export { parseHcl } from "./parse.ts";
export { writeHcl } from "./print.ts";
export type { HclScope } from "./scope.ts";
export type { HclBody, HclExpression, HclRange } from "./syntax.ts";
export type { HclObject } from "./values.ts";
export { fileScope, type HclOptions } from "./variables.ts";

/**
 * The schema and patch functions that the server uses.
 *
 * Types are named as in the tables, such as `apps.v1.Deployment`.
 */
export { compareQuantities, readQuantity } from "@revoada/workload/internal/objects";
export { applyConfiguration } from "../patch/apply/apply.ts";
export { customMergeShape } from "../patch/apply/custom-shape.ts";
export { shapeConfiguration, shapeCustomConfiguration } from "../patch/apply/configuration.ts";
export { ApplyConflictError } from "../patch/apply/conflicts.ts";
export { ignoredFields } from "../patch/apply/ignored-fields.ts";
export type { FieldManager } from "../patch/apply/managers.ts";
export { builtinMergeShape, type MergeShape } from "../patch/apply/merge-shape.ts";
export { trackWrite } from "../patch/apply/track.ts";
export { PatchInvalidError } from "../patch/errors.ts";
export { strategicMergePatch } from "../patch/strategic-merge.ts";
export { RequestAuthorizer } from "./cel/authorizer.ts";
export { describeFailure, ExpressionCompiler } from "./cel/expression.ts";
export { customResourceErrors } from "./custom/custom-resource.ts";
export { definitionErrors, definitionUpdateErrors } from "./custom/definition.ts";
export { completeCustomValue, pruneStored, shapeCustomResource } from "./custom/shape-custom.ts";
export { openApiV2, openApiV3 } from "./openapi/document.ts";
export { encodeOpenApiV2 } from "./openapi/protobuf.ts";
export { decodeProtobuf } from "./protobuf-decode.ts";
export { completeShape } from "./complete-shape.ts";
export { shapeBody } from "./shape.ts";

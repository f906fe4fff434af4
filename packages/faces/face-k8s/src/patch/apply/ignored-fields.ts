import { FieldSet } from "./field-set.ts";

const nothing = new FieldSet();
const status = FieldSet.of(["f:status"]);
const specification = FieldSet.of(["f:spec"]);

/**
 * The fields that a request cannot change or own: the status if it is a subresource, and the spec in a status request.
 */
export function ignoredFields(subresource: string, hasStatusPart: boolean): FieldSet {
  if (subresource === "status") return specification;
  return subresource === "" && hasStatusPart ? status : nothing;
}

import { expect, test } from "vitest";
import { customResourceErrors } from "../../src/schema/index.ts";

test.each([
  ["namespace", {}, "self.namespace == 'a' && self.__namespace__ == 'a'", "a", "b"],
  ["timeout", { format: "duration" }, "self.timeout > duration('23h')", "1d", "5 minutes"],
  ["day", { format: "date" }, "self.day.getFullYear() == 2026", "2026-01-01", "2025-12-31"],
  ["note", { nullable: true }, "!has(self.note)", null, ""],
])("on a field %s with %j, the rule %s accepts %j and rejects %j", (name, schema, rule, good, bad) => {
  const spec = {
    type: "object",
    properties: { [name]: { type: "string", ...schema } },
    "x-kubernetes-validations": [{ rule, fieldPath: `['${name}']` }],
  };
  const errorsOf = (value: unknown): unknown =>
    customResourceErrors({ type: "object", properties: { spec } }, { spec: { [name]: value } }, undefined);
  expect(errorsOf(good)).toEqual([]);
  expect(errorsOf(bad)).toMatchObject([{ path: `spec.${name}`, text: `Invalid value: failed rule: ${rule}` }]);
});

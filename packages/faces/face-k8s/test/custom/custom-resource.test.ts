import { describe, expect, test } from "vitest";

import { builtinMergeShape } from "../../src/patch/apply/merge-shape.ts";
import { customMergeShape } from "../../src/patch/apply/custom-shape.ts";
import { fieldsOf } from "../../src/patch/apply/compare.ts";
import { customResourceErrors } from "../../src/schema/custom/custom-resource.ts";
import type { CustomSchema } from "../../src/schema/custom/custom-schema.ts";
import { completeCustomValue, shapeCustomResource } from "../../src/schema/custom/shape-custom.ts";

const field = (schema: CustomSchema): CustomSchema => ({
  type: "object",
  properties: { spec: { type: "object", properties: { a: schema } } },
});

function errors(schema: CustomSchema, spec: object, previous?: object): string[] {
  const next = { apiVersion: "example.com/v1", kind: "Boat", metadata: { name: "b" }, spec };
  const found = customResourceErrors(schema, next, previous === undefined ? undefined : { ...next, spec: previous });
  return found.map(({ path, text }) => `${path}: ${text}`);
}

describe("a value that breaks its schema is named in Kubernetes' words", () => {
  test.each<[CustomSchema, unknown, string]>([
    [{ type: "integer" }, "x", 'spec.a: Invalid value: "string": spec.a in body must be of type integer: "string"'],
    [
      { type: "integer", maximum: 9 },
      10,
      "spec.a: Invalid value: 10: spec.a in body should be less than or equal to 9",
    ],
    [
      { type: "number", minimum: 1, exclusiveMinimum: true },
      1,
      "spec.a: Invalid value: 1: spec.a in body should be greater than 1",
    ],
    [{ type: "integer", multipleOf: 4 }, 6, "spec.a: Invalid value: 6: spec.a in body should be a multiple of 4"],
    [{ type: "string", maxLength: 2 }, "abc", "spec.a: Too long: may not be more than 2 bytes"],
    [
      { type: "string", minLength: 2 },
      "a",
      'spec.a: Invalid value: "a": spec.a in body should be at least 2 chars long',
    ],
    [
      { type: "string", pattern: "^[a-z]+$" },
      "A1",
      "spec.a: Invalid value: \"A1\": spec.a in body should match '^[a-z]+$'",
    ],
    [{ type: "string", enum: ["x", "y"] }, "z", 'spec.a: Unsupported value: "z": supported values: "x", "y"'],
    [
      { type: "string", format: "date-time" },
      "soon",
      'spec.a: Invalid value: "soon": spec.a in body must be of type date-time: "soon"',
    ],
    [
      { type: "array", maxItems: 1, items: { type: "string" } },
      ["a", "b"],
      "spec.a: Too many: 2: must have at most 1 item",
    ],
    [{ type: "object", required: ["b"] }, {}, "spec.a.b: Required value"],
    [
      { "x-kubernetes-int-or-string": true },
      true,
      'spec.a: Invalid value: "boolean": spec.a in body must be of type integer,string: "boolean"',
    ],
    [
      { type: "integer", anyOf: [{ maximum: 1 }, { minimum: 9 }] },
      5,
      '<nil>: Invalid value: "": "spec.a" must validate at least one schema (anyOf)',
    ],
  ])("%j", (schema, value, message) => {
    expect(errors(field(schema), { a: value })[0]).toBe(message);
  });

  test("duplicates in map lists and sets are refused", () => {
    const map: CustomSchema = {
      type: "array",
      "x-kubernetes-list-type": "map",
      "x-kubernetes-list-map-keys": ["k"],
      items: { type: "object", properties: { k: { type: "string" }, v: { type: "string" } } },
    };
    expect(errors(field(map), { a: [{ k: "x", v: "1" }, { k: "y" }, { k: "x", v: "2" }] })).toEqual([
      'spec.a[2]: Duplicate value: {"k":"x"}',
    ]);
    const set: CustomSchema = { type: "array", "x-kubernetes-list-type": "set", items: { type: "string" } };
    expect(errors(field(set), { a: ["x", "x"] })).toEqual(['spec.a[1]: Duplicate value: "x"']);
  });

  test("an unchanged value passes a stricter schema", () => {
    const schema = field({ type: "integer", maximum: 1 });
    expect(errors(schema, { a: 5 }, { a: 5 })).toEqual([]);
    expect(errors(schema, { a: 6 }, { a: 5 })).toHaveLength(1);
  });
});

describe("rules in CEL", () => {
  const withRule = (rule: object, schema: CustomSchema = { type: "integer" }): CustomSchema =>
    field({ ...schema, "x-kubernetes-validations": [rule] } as CustomSchema);

  test("name the value and the message", () => {
    expect(errors(withRule({ rule: "self % 2 == 0", message: "must be even" }), { a: 3 })).toEqual([
      "spec.a: Invalid value: 3: must be even",
    ]);
    expect(errors(withRule({ rule: "self % 2 == 0" }), { a: 3 })).toEqual([
      "spec.a: Invalid value: 3: failed rule: self % 2 == 0",
    ]);
  });

  test("support messageExpression and the reason Forbidden", () => {
    const rule = { rule: "self < 3", messageExpression: '"got " + string(self)', reason: "FieldValueForbidden" };
    expect(errors(withRule(rule), { a: 3 })).toEqual(["spec.a: Forbidden: got 3"]);
  });

  test("omit object values from messages", () => {
    const schema: CustomSchema = { type: "object", properties: { b: { type: "integer" } } };
    expect(errors(withRule({ rule: "self.b > 0", message: "b is needed" }, schema), { a: { b: 0 } })).toEqual([
      "spec.a: Invalid value: b is needed",
    ]);
  });

  test("with oldSelf run only on updates", () => {
    const schema = withRule({ rule: "self == oldSelf", message: "is fixed" });
    expect(errors(schema, { a: 1 })).toEqual([]);
    expect(errors(schema, { a: 2 }, { a: 1 })).toEqual(["spec.a: Invalid value: 2: is fixed"]);
  });

  test("are skipped after type errors", () => {
    const schema: CustomSchema = {
      type: "object",
      properties: { spec: { type: "object", required: ["a"], "x-kubernetes-validations": [{ rule: "self.a > 0" }] } },
    };
    expect(errors(schema, {})).toEqual([
      "spec.a: Required value",
      "<nil>: Invalid value: null: some validation rules were not checked because the object was invalid; correct the existing errors to complete validation",
    ]);
  });

  test.each([
    ["quantity(self).isGreaterThan(quantity('1Gi'))", "2Gi", "1Mi"],
    ["isURL(self) && url(self).getScheme() == 'https'", "https://x.example", "http://x.example"],
    ["cidr('10.0.0.0/8').containsIP(self)", "10.1.2.3", "11.1.2.3"],
    [String.raw`self.matches('^\\d+$')`, "123", "12a"],
    ["self.find('[0-9]+') == '42'", "a42b", "ab"],
    ["'%s!'.format([self]) == 'a!'", "a", "b"],
    ["self.split(',').map(x, int(x)).sum() == 6", "1,2,3", "1,2"],
    ["sets.contains(['a', 'b'], [self])", "a", "c"],
  ])("support %s", (rule, good, bad) => {
    const schema = withRule({ rule }, { type: "string" });
    expect(errors(schema, { a: good })).toEqual([]);
    expect(errors(schema, { a: bad })).toHaveLength(1);
  });

  test("read fields with escaped names", () => {
    const schema: CustomSchema = {
      type: "object",
      properties: { "max-size": { type: "integer" }, in: { type: "integer" } },
    };
    expect(
      errors(withRule({ rule: "self.max__dash__size > self.__in__" }, schema), { a: { "max-size": 2, in: 1 } }),
    ).toEqual([]);
  });

  test("fail when nested loops exceed the cost limit", () => {
    const schema = withRule(
      { rule: "self.all(x, self.exists(y, y == x))" },
      { type: "array", items: { type: "integer" } },
    );
    const [fault] = errors(schema, { a: Array.from({ length: 5_000 }, (_, index) => index) });
    expect(fault).toContain("takes more than 10000000 steps");
  });

  test("match patterns in linear time", () => {
    const schema = field({ type: "string", pattern: "^(a+)+$" });
    expect(errors(schema, { a: `${"a".repeat(5_000)}!` })).toHaveLength(1);
  });
});

describe("the shape of a custom resource", () => {
  const schema: CustomSchema = {
    type: "object",
    properties: {
      spec: {
        type: "object",
        properties: {
          size: { type: "integer", default: 1 },
          parts: { type: "array", items: { type: "object", properties: { a: { type: "string", default: "x" } } } },
          free: { type: "object", "x-kubernetes-preserve-unknown-fields": true },
          labels: { type: "object", additionalProperties: { type: "string" } },
        },
      },
    },
  };
  const boat = (spec: object): object => ({
    apiVersion: "example.com/v1",
    kind: "Boat",
    metadata: { name: "b" },
    spec,
  });

  test("prunes and reports unknown fields", () => {
    const value = {
      ...boat({ sise: 1, parts: [{ a: "1", b: "2" }], free: { any: { thing: 1 } }, labels: { x: "y" } }),
      more: 1,
    };
    expect(shapeCustomResource(schema, value)).toEqual({
      object: boat({ parts: [{ a: "1" }], free: { any: { thing: 1 } }, labels: { x: "y" } }),
      unknownFields: ["more", "spec.parts[0].b", "spec.sise"],
    });
  });

  test("gets defaults, also in list items", () => {
    expect(completeCustomValue(schema, boat({ size: null, parts: [{}] }))).toEqual(
      boat({ size: 1, parts: [{ a: "x" }] }),
    );
  });

  test("determines field ownership", () => {
    const shape = customMergeShape({
      type: "object",
      properties: {
        spec: {
          type: "object",
          properties: {
            keyed: {
              type: "array",
              "x-kubernetes-list-type": "map",
              "x-kubernetes-list-map-keys": ["k"],
              items: { type: "object", properties: { k: { type: "string" }, v: { type: "string" } } },
            },
            whole: { type: "array", items: { type: "object" } },
          },
        },
      },
    });
    const object = boat({ keyed: [{ k: "a", v: "1" }], whole: [{ x: 1 }] });
    expect(fieldsOf(object, shape).encode()["f:spec"]).toEqual({
      "f:keyed": { 'k:{"k":"a"}': { ".": {}, "f:k": {}, "f:v": {} } },
      "f:whole": {},
    });
    expect(builtinMergeShape("core.v1.Pod").kind).toBe("map");
  });
});

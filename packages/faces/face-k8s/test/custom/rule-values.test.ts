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

const texts = { type: "array", items: { type: "string" } };
const set = { ...texts, "x-kubernetes-list-type": "set" } as const;
const ports = {
  type: "array",
  "x-kubernetes-list-type": "map" as const,
  "x-kubernetes-list-map-keys": ["port-name"],
  items: { type: "object", properties: { "port-name": { type: "string" }, port: { type: "integer" } } },
};
const port = (name: string, number: number) => ({ "port-name": name, port: number });
const lists = {
  ab: ["a", "b"],
  cb: ["c", "b"],
  plain: ["b", "a"],
  old: [port("x", 1), port("y", 2)],
  added: [port("z", 3), port("x", 4)],
  count: 2,
};

test.each([
  ["self.ab == ['b', 'a'] && self.ab != self.cb", true],
  ["self.plain == ['a', 'b']", false],
  ["(self.ab + self.cb).join('') == 'abc'", true],
  ["self.ab + self.cb == ['c', 'b', 'a']", true],
  ["(self.ab + ['d', 'd'] + self.cb).join('') == 'abdc'", true],
  ["(self.plain + self.ab).join('') == 'baab' && size(['a'] + self.ab) == 3", true],
  ["(self.old + self.added).map(p, p.port) == [4, 2, 3]", true],
  ["self.old + self.added == self.added + self.old", false],
  ["self.old + self.old == self.old", true],
  ["self.count + self.count == 4 && self.ab[0] + self.ab[1] + '!' == 'ab!'", true],
  ["timestamp('2026-01-01T00:00:00Z') + duration('24h') == timestamp('2026-01-02T00:00:00Z')", true],
  ["self.count + self.ab == 2", false],
])("over lists of type set and map, %s holds: %j", (rule, holds) => {
  const properties = { ab: set, cb: set, plain: texts, old: ports, added: ports, count: { type: "integer" } };
  const spec = { type: "object", properties, "x-kubernetes-validations": [{ rule }] };
  const errors = customResourceErrors({ type: "object", properties: { spec } }, { spec: lists }, undefined);
  expect(errors).toHaveLength(holds ? 0 : 1);
});

import { expect, test } from "vitest";
import { compileFilter } from "../src/filter/filter.ts";

const job = { ID: "web-1", Priority: 52, Stop: false, Tags: ["blue", "v2"], Meta: { "a.b": "c" }, Periodic: null };

test.each([
  ['ID == "web-1" and Priority != 50', true],
  ["Priority == 52 or Stop == true and Priority == 1", true],
  ["(Priority == 52 or Stop == true) and Priority == 1", false],
  ["not Stop == true", true],
  ["blue in Tags and Tags not contains `blu` and ID contains eb", true],
  ['"a.b" not in Meta', false],
  ['Meta["a.b"] == c and "/Tags/1" == v2 and Tags.0 == blue', true],
  ["Meta.Missing == x", false],
  ["Meta.Missing != x", true],
  ['ID matches "^web-[0-9]$" and ID not matches "^eb"', true],
  ["Tags is not empty and Periodic is empty and Periodic is nil", true],
  ["any Tags as tag { tag == v2 }", true],
  ["all Tags as _, tag { tag == v2 }", false],
])("%s is %s", (text, expected) => {
  expect(compileFilter(text)(job)).toBe(expected);
});

test.each([
  ["xx", '1:3 (2): no match found, expected: "!=", ".", "=="'],
  ["Priority > 1", "1:10 (9): no match found"],
  ["(ID == a", 'expected: ")"'],
  ["Nope == a", `/Nope at part 0: couldn't find key: struct field with name "Nope"`],
  ["Priority == high", 'parsing "high": invalid syntax'],
])("%s fails with %s", (text, message) => {
  expect(() => compileFilter(text)(job)).toThrow(message);
});

import { expect, test } from "vitest";
import { duplicateFields } from "../../src/api/duplicate-fields.ts";

test.each(["", ":", '"', "\\", '\\"', '":"', "\\\\"])("a duplicate after the string %j is found", (value) => {
  const text = `{"a":${JSON.stringify(value)},"a":1}`;
  expect(duplicateFields(text, JSON.parse(text))).toEqual(["a"]);
});

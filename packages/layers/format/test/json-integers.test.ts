import { readJson, writeJson } from "@revoada/format";
import { expect, test } from "vitest";

test.each([
  String.raw`[9223372036854775807,-9223372036854775808,9007199254740993,9007199254740991,0.30000000000000004,1e+30]`,
  String.raw`{"9007199254740993":"9007199254740993","a\\":9007199254740993,"b\"":["\" 9007199254740993",true,null]}`,
  String.raw`{"__proto__":9007199254740993,"☃":{"__proto__":{"n":-9007199254740993}}}`,
  "9007199254740993",
])("%s is written as it was read", (text) => {
  expect(writeJson(readJson(text) as never)).toBe(text);
});

test.each([
  ["1e18", 10n ** 18n],
  ["9223372036854775808", 2 ** 63],
  ["-9223372036854775809", -(2 ** 63)],
  ['{"n": 9007199254740993, "n": 9007199254740995}', { n: 9_007_199_254_740_995n }],
])("%s is read as %o", (text, value) => {
  expect(readJson(text)).toEqual(value);
});

test("a number that no double can hold is refused", () => {
  expect(() => readJson("[1e999]")).toThrow(SyntaxError);
});

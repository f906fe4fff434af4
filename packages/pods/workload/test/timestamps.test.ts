import { expect, test } from "vitest";
import { timeOf, timestamp } from "../src/helpers/time.ts";

test.for([
  ["0001-01-01T00:00:00Z", -62_135_596_800_000],
  ["1970-01-01t01:00:00.123456789+01:00", 123],
  ["2027-01-09T12:00:00z", Date.UTC(2027, 0, 9, 12)],
  ["2027-13-01T00:00:00Z", undefined],
  ["2027-01-09T12:00:00", undefined],
  ["January 9, 2027", undefined],
] as const)("the time of %s is %s", ([text, ms]) => {
  expect(timeOf(text)).toBe(ms);
});

test("a timestamp has whole seconds, and a year of four digits", () => {
  expect([0, 1999.5, -1, 2 ** 70].map(timestamp)).toEqual([
    "1970-01-01T00:00:00Z",
    "1970-01-01T00:00:01Z",
    "1969-12-31T23:59:59Z",
    "9999-12-31T23:59:59Z",
  ]);
});

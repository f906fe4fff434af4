import { expect, test } from "vitest";
import { jsonPatch } from "../../src/api/patch-json.ts";

const target = { spec: { list: [1] } };

test("replace sets a missing field", () => {
  expect(jsonPatch(target, [{ op: "replace", path: "/spec/paused", value: true }])).toEqual({
    spec: { list: [1], paused: true },
  });
});

test("a missing field tests as null", () => {
  expect(jsonPatch(target, [{ op: "test", path: "/spec/paused", value: null }])).toEqual(target);
});

test.each([
  { op: "replace", path: "/status/phase", value: "" },
  { op: "replace", path: "/spec/list/1", value: 2 },
  { op: "remove", path: "/spec/paused" },
  { op: "test", path: "/spec/paused", value: false },
  { op: "test", path: "/spec/list", value: null },
])("$op of $path is rejected", (operation) => {
  expect(() => jsonPatch(target, [operation])).toThrow("the server rejected our request");
});

test("copies of a long text are refused beyond 3 MiB", () => {
  const copies = ["/b", "/c"].map((path) => ({ op: "copy", from: "/a", path }));
  expect(() => jsonPatch({ a: "a".repeat(2_000_000) }, copies)).toThrow("the server rejected our request");
});

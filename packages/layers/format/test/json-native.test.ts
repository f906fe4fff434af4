import * as fc from "fast-check";
import { expect, test } from "vitest";
import { isNativeJson, parseJsonNatively } from "../src/json-native.ts";
import { JsonReader } from "../src/json-text.ts";

const strings = String.raw`"a" "\u0061" "b" "__proto__" "\"" "\\" "\\\"" "\ud800" "\ud83d\ude00" "é" "1"`.split(" ");
const scalars = [...strings, ..."null 0 -0 -0.0 1.5 1e2 1e400 9007199254740991 -9007199254740993".split(" ")];
const { json } = fc.letrec<{ json: string }>((tie) => ({
  json: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(...scalars),
    fc.array(tie("json"), { maxLength: 3 }).map((items) => `[${items.join(", ")}]`),
    fc
      .array(fc.tuple(fc.constantFrom(...strings), tie("json")), { maxLength: 3 })
      .map((fields) => `{${fields.map((field) => field.join(":")).join(",")}}`),
  ),
}));

test("text that is parsed natively has the same value for the exact reader", async () => {
  const accepted = (await fc.sample(json, { seed: 1, numRuns: 3_000 }))
    .map((text) => ({ text, value: parseJsonNatively(text) }))
    .filter(({ value }) => value !== undefined);
  expect(accepted.length).toBeGreaterThan(1_000);
  expect(accepted).toEqual(accepted.map(({ text }) => ({ text, value: new JsonReader(text, "test").value() })));
});

test("nesting beyond 64 levels is left to the exact reader", () => {
  const nested = [64, 65].map((depth) => parseJsonNatively("[".repeat(depth) + "]".repeat(depth)));
  expect(nested.map((value) => value !== undefined)).toEqual([true, false]);
});

test("values that JSON.stringify would change or drop are not written natively", () => {
  const values = [1n, Number.NaN, 2 ** 60, undefined, "\ud800", { "\ud800": 1 }, new Date(0), Uint8Array.of(1), "text"];
  expect(values.filter((value) => isNativeJson({ items: [value] }))).toEqual(["text"]);
});

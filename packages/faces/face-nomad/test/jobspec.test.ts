import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parseJobspec } from "../src/jobspec/parse.ts";

const directory = join(import.meta.dirname, "testdata");
const file = (name: string) => readFileSync(join(directory, name), "utf8");

test("a job file gives what `nomad job run -output` 1.11.3 printed, unset fields aside", () => {
  // Fields that Nomad 1.6 lacks are null unless they are set.
  const withoutUnset = (json: string) =>
    JSON.parse(json, (key, value) =>
      ["IgnoreCollision", "TTL", "Sticky"].includes(key) && !value ? undefined : (value ?? undefined),
    );
  expect(withoutUnset(JSON.stringify(parseJobspec(file("shop.nomad.hcl"))))).toEqual(withoutUnset(file("shop.json")));
});

test("file() works only with a directory", () => {
  const text = 'job "a" { name = file("shop.json") }';
  expect(parseJobspec(text, { directory })).toMatchObject({ Name: file("shop.json") });
  expect(() => parseJobspec(text)).toThrow("filesystem function disabled");
});

test.each([
  ["typo = 1", "2,1-5: Unsupported argument"],
  ["group {}", "2,1-6: Missing name for group"],
  ["update {}\nupdate {}", "3,1-7: Duplicate update block"],
  ['priority = "high"', "a number is required"],
  ['update { stagger = "1d" }', 'unknown unit "d"'],
  ["meta { a = [] }", "string required"],
  ["name = var.missing", "Unsupported attribute"],
])("%j fails with %s", (body, diagnostic) => {
  expect(() => parseJobspec(`job "a" {\n${body}\n}`)).toThrow(
    expect.objectContaining({ diagnostic: expect.stringContaining(diagnostic) }),
  );
});

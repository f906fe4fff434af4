import { readFileSync } from "node:fs";
import { parse } from "@cdktf/hcl2json";
import { hclFormat, type HclObject, hclToJson, parseHcl, writeHcl } from "@revoada/format/hcl";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";

const read = (text: string, options = {}) => hclToJson(text, "a.hcl", options);

/** Each expression with the value that Nomad 1.11.3 gave for `try(expression, "ERR")`. */
const recorded: [string, unknown][] = JSON.parse(
  readFileSync(new URL("testdata/hcl-expressions.json", import.meta.url), "utf8"),
);

test.each(recorded)("evaluates %s as Nomad does", (expression, value) => {
  expect(read(`value = try(${expression}, "ERR")`)).toEqual({ value });
});

test.each([
  'a "b" c { d = 1 }\na "b" c {}\na "e" "f" {\n  g {}\n}\n',
  "# one\na = /* two\n*/ 1 // three\nb = [\n  1, # four\n  -2.5e3,\n]\n",
  'a = {\n  b = 1, "c d": null\n  é-1 = true\n}\n',
  String.raw`a = "\"\\\n\u00e9\U0001F600 $ % #"`,
  'a = <<EOT\n  "\\n"\n  not EOT\n  EOT\nb = <<E\nE\n',
  "a = <<-EOT\n    one\n\n  two\n\t\tthree\n EOT\n",
  "\ufeffa = <<-EOT\r\n  one\r\n  EOT\r\nb {\r\n}\r\n",
])("reads %j as hcl2json does", { timeout: 60_000 }, async (text) => {
  expect(read(text)).toEqual(await parse("a.hcl", text));
});

test.each([
  ["a = 1\na = 2", "2:1: Attribute redefined"],
  ["a {\n  b = 1\n", "1:3: Unclosed configuration block"],
  ["a = 1, b = 2", "1:6: Unexpected comma"],
  ["a = 1 +\n2", "1:8: Invalid expression"],
  ["a = 'b'", "1:5: Invalid character"],
  ['a = "b\nc = 1', "1:7: Invalid multi-line string"],
  [String.raw`a = "\d"`, "1:6: Invalid escape sequence"],
  ['a = "${b:-c}"', "1:9: Extra characters"],
  ['a = "%{if true}"', "1:6: Unexpected end of template"],
  ["a = <<E\nb\n", "1:5: Unterminated template string"],
  ["a { b {} }", "1:5: Argument definition required"],
])("refuses %j, as hcl2json does, at %s", async (text, message) => {
  expect(() => parseHcl(text, "a.hcl")).toThrow(`a.hcl:${message}`);
  await expect(parse("a.hcl", text)).rejects.toBeDefined();
});

test("a comment ends at a CR line end", () => {
  expect(read("# note\ra = 1\r")).toEqual({ a: 1 });
});

describe("variables", () => {
  const text = 'variable "n" { default = 1 }\nvariable "list" { type = list(string) }\nvalues = [var.n, var.list]';
  const variableFiles = [parseHcl("n = 2\nlist = [2]\nundeclared = 1", "vars.hcl")];

  test("take flags over files over defaults, converted to their type", () => {
    expect(read(text, { variables: { list: "[1]" } })).toEqual({ values: [1, ["1"]] });
    expect(read(text, { variableFiles })).toEqual({ values: [2, ["2"]] });
    expect(read(text, { variableFiles, variables: { n: "3" } })).toEqual({ values: [3, ["2"]] });
  });

  test.each([
    ['2:1: Unset variable "list"', text],
    ["Too few.", 'variable "n" {\ndefault = 0\nvalidation {\ncondition = var.n > 0\nerror_message = "Too few."\n}\n}'],
    ["local.a depends on itself", "locals {\na = local.b\nb = local.a\n}"],
    ["Unknown variable", "a = b"],
  ])("fail with %s", (message, file) => {
    expect(() => read(file)).toThrow(message);
  });
});

test.each([
  ["Nesting too deep", `a = ${"[".repeat(10_000)}`],
  ["nested operations", `a = 1${" + 1".repeat(10_000)}`],
  ["steps", 'a = try([for a in range(999) : [for b in range(999) : indent(0, format("%9999s", b)) == a]], 0)'],
  [
    "bytes per value",
    `locals {\na0 = 1\n${Array.from({ length: 40 }, (_, n) => `a${n + 1} = [local.a${n}, local.a${n}]\n`).join("")}}`,
  ],
  ["larger than", 'a = indent(1e9, "a")'],
])("stops at the limit: %s", (message, text) => {
  expect(() => read(text)).toThrow(message);
});

describe("the printer", () => {
  test("aligns arguments and quotes what needs it", () => {
    expect(writeHcl({ a: 2n ** 60n, long: ["${b}"], c: { "d.e": null } })).toBe(
      'a    = 1152921504606846976\nlong = ["$${b}"]\nc = {\n  "d.e" = null\n}\n',
    );
  });

  test("writes text that round-trips", async () => {
    const text = fc.string({
      unit: fc.constantFrom(...'$%{}~"\\\n\0é', "for", "null", "true", "__proto__"),
      maxLength: 5,
    });
    const values = fc.dictionary(text, fc.oneof(text, fc.integer(), fc.array(fc.oneof(text, fc.boolean()))));
    await fc.assert(
      fc.property(values, (value: HclObject) => {
        expect(read(writeHcl({ value }))).toEqual({ value });
      }),
      { seed: 1 },
    );
  });
});

test("the adapter reads a generated List and writes it back", () => {
  const text = 'apiVersion = "v1"\nkind = "List"\nitems = [for n in [1, 2] : { kind = "Rack", name = "r${n}" }]';
  const documents = hclFormat().decode(Buffer.from(text), "a.hcl");
  expect(documents.map(({ ref }) => ref.name)).toEqual(["r1", "r2"]);
  expect(hclFormat().decode(hclFormat().encode(documents), "a.hcl")).toEqual(documents);
});

import { readFileSync } from "node:fs";
import type { PlainValue } from "@revoada/fabric";
import { jsonFormat, writeJson, writeYaml, yamlFormat } from "@revoada/format";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { readYaml } from "../src/yaml/reader.ts";
import { bytesOf, decodeText, expectRefused, plainDocument } from "./support.ts";

const yaml = yamlFormat();

/** Texts and the `data` that kubectl 1.32 reads from them: `kubectl annotate --local -f FILE a=b -o json`. */
const readByKubectl = JSON.parse(readFileSync(new URL("testdata/kubectl.json", import.meta.url), "utf8")) as readonly {
  readonly yaml: string;
  readonly data: unknown;
}[];

function spec(text: string): PlainValue | undefined {
  const value = decodeText(yaml, `kind: A\nname: a\n${text}`)[0]?.value as Readonly<Record<string, PlainValue>>;
  return value["spec"];
}

function billionLaughs(levels: number): string {
  const lines = ["kind: A", "name: a", "l0: &l0 [lol]"];
  for (let level = 1; level <= levels; level += 1) {
    lines.push(`l${level}: &l${level} [${Array.from({ length: 9 }, () => `*l${level - 1}`).join(", ")}]`);
  }
  return lines.join("\n");
}

describe("yaml", () => {
  test("several documents in a body are several resources, empty ones none", () => {
    const text = [
      "# a shop",
      "---",
      "apiVersion: v1",
      "kind: ConfigMap",
      "metadata: {name: settings, namespace: shop}",
      "data:",
      '  motd: "hello"',
      "---",
      "# nothing here",
      "---",
      "apiVersion: apps/v1",
      "kind: Deployment",
      "metadata:",
      "  name: web",
      "  namespace: shop",
      "...",
    ].join("\n");
    expect(decodeText(yaml, text).map(({ ref }) => ref)).toEqual([
      { kind: "ConfigMap", name: "settings", namespace: "shop" },
      { group: "apps", kind: "Deployment", name: "web", namespace: "shop" },
    ]);
  });

  test.each(readByKubectl.map(({ yaml: text, data }) => [text, data]))(
    "%j is parsed as kubectl parses it",
    (text, data) => {
      const body = `apiVersion: v1\nkind: X\nmetadata: {name: a}\ndata:\n${text.replace(/^(?=.)/gm, "  ")}`;
      const value = decodeText(yaml, body)[0]?.value as Readonly<Record<string, PlainValue>>;
      expect(JSON.parse(writeJson(value["data"] ?? null))).toEqual(data);
    },
  );

  test("64-bit integers round-trip with all digits", () => {
    const documents = decodeText(
      yaml,
      "kind: A\nname: a\nx: [9007199254740993, -9223372036854775808, 0x7fffffffffffffff]",
    );
    expect(documents[0]?.value).toMatchObject({ x: [9007199254740993n, -(2n ** 63n), 2n ** 63n - 1n] });
    expect(yaml.decode(yaml.encode(documents), "again")).toEqual(documents);
  });

  test("the items of a List are resources, and inherit the type of a typed list", () => {
    const list = "apiVersion: v1\nkind: List\nitems:\n- {apiVersion: v1, kind: Pod, metadata: {name: a}}\n";
    expect(decodeText(yaml, list).map(({ ref }) => ref)).toEqual([{ kind: "Pod", name: "a" }]);
    const typed = "apiVersion: apps/v1\nkind: DeploymentList\nitems:\n- metadata: {name: b}\n";
    expect(decodeText(yaml, typed)).toEqual([
      {
        ref: { group: "apps", kind: "Deployment", name: "b" },
        value: { apiVersion: "apps/v1", kind: "Deployment", metadata: { name: "b" } },
      },
    ]);
  });

  test("files that were joined, each with a byte-order mark, are read", () => {
    const one = (name: string): string => `\ufeffkind: A\nname: ${name}\n`;
    for (const separator of ["---\n", "\ufeff---\n", "...\n"])
      expect(decodeText(yaml, one("a") + separator + one("b")).map(({ ref }) => ref.name)).toEqual(["a", "b"]);
  });

  test.each([
    ["utf-16le", [0xff, 0xfe], 0],
    ["utf-16be", [0xfe, 0xff], 1],
  ] as const)("%s with a byte-order mark is read", (_, mark, shift) => {
    const units = [..."kind: A\nname: a\nx: \ufeffé\n"].flatMap((char) => {
      const low = char.charCodeAt(0) & 255;
      const high = char.charCodeAt(0) >> 8;
      return shift === 0 ? [low, high] : [high, low];
    });
    expect(yaml.decode(Uint8Array.from([...mark, ...units]), "utf16.yaml")[0]?.value).toMatchObject({ x: "\ufeffé" });
  });

  test("an alias resolves to the latest definition of its anchor", () => {
    expect(spec("x: &a {deep: [1]}\ny: &b 1\nz: &b 2\nspec: [*a, *b]")).toEqual([{ deep: [1] }, 2]);
  });

  test("a namespace without a value is treated as absent", () => {
    expect(decodeText(yaml, "apiVersion: v1\nkind: Node\nmetadata:\n  name: a\n  namespace:\n")[0]?.ref).toEqual({
      kind: "Node",
      name: "a",
    });
  });

  test("a byte order mark and CRLF line ends are accepted", () => {
    expect(decodeText(yaml, "\ufeffkind: A\r\nname: a\r\n")[0]?.value).toEqual({ kind: "A", name: "a" });
  });

  test("any plain documents round-trip and match their JSON form", async () => {
    const json = jsonFormat();
    await fc.assert(
      fc.property(fc.array(plainDocument, { minLength: 1, maxLength: 3 }), (documents) => {
        const text = yaml.encode(documents);
        expect(yaml.decode(text, "again")).toEqual(documents);
        expect(yaml.decode(json.encode(documents.slice(0, 1)), "again")).toEqual(documents.slice(0, 1));
      }),
      { numRuns: 200 },
    );
  });

  test.each([
    ...[
      "yes",
      "on",
      "n",
      "~",
      "1:30",
      "012",
      "2001-01-01",
      "0X1F",
      "0O7",
      "0b1",
      "1e3_0",
      "1_000",
      ".5",
      ".inf",
      "=",
      "<<",
    ],
    ...["\tx\ny", "x\u007f", "x\u0085y", "\ufeffx", "x\u2028y", " x", "x ", "a: b", "a #b", "- a", "*", "", "---"],
  ])("%j is written in quotes", (text) => {
    const written = writeYaml({ x: text });
    expect(written).toMatch(/^x: "[\x20-\x7e]*"\n$/);
    expect([...readYaml(written)][0]?.value).toEqual({ x: text });
  });

  test.each(["web", "nginx:1.25", "--port=80", "10.0.0.1", "http://a.b/c?d=e#f", "8080:80", "a, b", "100m"])(
    "%j is written without quotes",
    (text) => {
      expect(writeYaml({ x: text })).toBe(`x: ${text}\n`);
    },
  );

  test("text of several lines is written as a block, and a long key comes back", () => {
    expect(writeYaml({ x: ["a\n\n b\n", "a\nb", "a\n\n"] })).toBe(
      "x:\n  - |\n    a\n\n     b\n  - |-\n    a\n    b\n  - |+\n    a\n\n",
    );
    const value = { ["k".repeat(2_000)]: { a: 1 } };
    expect([...readYaml(writeYaml(value))][0]?.value).toEqual(value);
  });

  test.each([
    ["a key that is given twice", "kind: A\nname: a\nname: b", "3:1", 'the key "name" is given twice'],
    ["a key that is given twice in another notation", 'kind: A\n"kind": B', "2:1", 'the key "kind" is given twice'],
    ["a key that is a list", "kind: A\n? [a]\n: b", "2:3", "a key is text, got a list or map"],
    ["a template that was not filled in", "kind: A\nname: {{ name }}", "2:8", "put a text that begins with '{'"],
    ["a key that is null", "kind: A\n~: b", "2:1", "a key is text, got null"],
    ["a tag that the value does not fit", "kind: A\nname: a\nx: !!int abc", "3:10", "is no int"],
    ["YAML 2", "%YAML 2.0\n---\nkind: A\nname: yes", "1:1", "expected YAML 1.1 or 1.2"],
    ["infinity", "kind: A\nname: a\nx: -.inf", "3:4", "-.inf has no form in JSON"],
    ["not a number", "kind: A\nname: a\nx: .nan", "3:4", ".nan has no form in JSON"],
    ["half of a surrogate pair", 'kind: A\nname: a\nx: "\\ud800"', "3:4", "surrogate"],
    ["a control character", "kind: A\nname: \u0001", "2:7", "is not allowed"],
    ["an alias to nothing", "kind: A\nname: a\nx: *nowhere", "3:4", "no anchor &nowhere"],
    ["an alias within what it names", "kind: A\nname: a\nx: &x [*x]", "3:8", "no anchor &x"],
    ["an alias bomb", billionLaughs(9), "9:20", "aliases make the text"],
    ["a merge key without a map", "kind: A\nname: a\n<<: 1", "3:1", "behind '<<'"],
    ["a tab as indentation", "kind: A\nx:\n\ty: 1", "3:1", "a tab cannot indent"],
    ["a flow list that is not closed", "kind: A\nx: [1, 2", "2:4", "'[' is not closed"],
    ["a text that is not closed", "kind: A\nx: 'a\n", "2:4", "does not end"],
    ["a text that begins with a percent sign", "kind: A\nx: %a", "2:4", "needs quotes"],
    ["a second colon in a line", "kind: A\nx: a: b", "2:5", "a key cannot stand here"],
    ["a line without a colon", "kind: A\nx\ny: b", "2:1", "expected ':' behind \"x\""],
    ["bad indentation", "x:\n    kind: A\n  name: a", "3:3", "indented unlike those before it"],
    ["a directive within a document", "kind: A\nname: a\n%x\nb: c", "4:1", "expected '---'"],
    ["no document", "# nothing\n---\n", "", "there is no document"],
    ["a list at the top", "- kind: A\n  name: a", "1:1", "expected a map with kind and name"],
    ["the second document without a name", "kind: A\nname: a\n---\nkind: B\n", "4:1", "B: name is missing"],
    ["a resource without an apiVersion", "kind: Pod\nmetadata: {name: a}", "1:1", "Pod a: apiVersion is missing"],
    [
      "a label that is no text",
      "apiVersion: v1\nkind: Pod\nmetadata: {name: a, labels: {b: yes}}",
      "1:1",
      "put it in quotes",
    ],
    [
      "an item of a List without a name",
      "apiVersion: v1\nkind: List\nitems: [{apiVersion: v1, kind: Pod}]",
      "1:1",
      "items[0]: Pod: metadata.name is missing",
    ],
  ])("%s is refused with its place", (_name, text, place, words) => {
    expectRefused(yaml, text, place, words);
  });

  test("64 levels are read, 65 and a million are refused, in each notation and through aliases", () => {
    const flow = (levels: number): string => `kind: A\nname: a\nx: ${"[".repeat(levels - 1)}${"]".repeat(levels - 1)}`;
    expect(decodeText(yaml, flow(64))).toHaveLength(1);
    expectRefused(yaml, flow(65), "3:67", "more than 64 levels");
    expectRefused(yaml, "- ".repeat(1_000_000), "1:129", "more than 64 levels");
    expectRefused(yaml, "[".repeat(1_000_000), "1:65", "more than 64 levels");
    const half = `${"[".repeat(40)}${"]".repeat(40)}`;
    expectRefused(
      yaml,
      `kind: A\nname: a\nx: &x ${half}\ny: ${"[".repeat(40)}*x${"]".repeat(40)}`,
      "4:44",
      "more than 64 levels",
    );
  });

  test("aliases with a small expansion are accepted", () => {
    expect(decodeText(yaml, billionLaughs(4))).toHaveLength(1);
  });

  test("10,000 resources are read, and one more is refused", () => {
    expect(decodeText(yaml, "---\nkind: A\nname: a\n".repeat(10_000))).toHaveLength(10_000);
    expect(() => yaml.decode(bytesOf("---\nkind: A\nname: a\n".repeat(10_001)), "x.yaml")).toThrow(
      "x.yaml: more than 10000 resources",
    );
  });

  test("malformed YAML only ever raises FORMAT_INVALID", async () => {
    const piece = fc.constantFrom(
      "kind: A\n",
      "name: a\n",
      "- ",
      "? ",
      ": ",
      "{",
      "}",
      "[",
      "]",
      ",",
      "&a ",
      "*a ",
      "!t ",
      "|\n",
      ">-\n",
      "'",
      '"',
      "#",
      "---\n",
      "...\n",
      "%YAML 1.2\n",
      "\t",
      "  ",
      "\n",
      "x",
    );
    await fc.assert(
      fc.property(
        fc.oneof(
          fc.uint8Array({ maxLength: 60 }),
          fc.array(piece, { maxLength: 30 }).map((pieces) => bytesOf(pieces.join(""))),
        ),
        (bytes) => {
          try {
            yaml.decode(bytes, "fuzz");
          } catch (error) {
            expect(error).toMatchObject({ code: "FORMAT_INVALID" });
          }
        },
      ),
      { numRuns: 1500 },
    );
  });
});

test("an error in text with a no-break space after a key names that line", () => {
  expect(() => decodeText(yaml, "kind: A\nname:\u00a0a\nspec: 1\n")).toThrow("line 2 has a no-break space");
});

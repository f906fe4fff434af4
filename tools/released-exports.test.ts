import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { currentExports, formatExports, parseExports, removedExports } from "./released-exports.ts";

const released = parseExports("@x/a\n  Lamp type:Color\n");

/** Checks a package `@x/a` with this root. Both released names are declared in `@x/b`. */
function removedFrom(index: string): readonly string[] {
  const directory = mkdtempSync(join(tmpdir(), "revoada-exports-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, "a.ts"), index);
  writeFileSync(join(directory, "b.ts"), "export class Lamp {} export interface Color {}");
  const packages = ["a", "b"].map((name) => ({
    folder: ".",
    tags: [],
    manifest: { name: `@x/${name}`, version: "1.0.0", exports: { ".": { "@revoada/source": `./${name}.ts` } } },
  }));
  return removedExports(released, currentExports(directory, packages));
}

test.for([
  `export * from "./b.ts";`,
  `export * from "@x/b";`,
  `export { Lamp, type Color } from "@x/b";`,
  `export class Color {} export { Color as Lamp };`,
])("released names are kept by %s", (index) => {
  expect(removedFrom(index)).toEqual([]);
});

test.for([
  ["Color", `export { Lamp } from "@x/b";`],
  ["Lamp", `export { Lamp as Light, type Color } from "@x/b";`],
  ["Lamp", `export type { Lamp, Color } from "@x/b";`],
  ["Lamp", `export type * from "./b.ts";`],
] as const)("%s is reported as removed by %s", ([name, index]) => {
  expect(removedFrom(index)).toEqual([expect.stringContaining(`@x/a no longer exports ${name},`)]);
});

test("a removed entry point is reported once", () => {
  expect(removedExports(released, new Map())).toEqual(["@x/a was released and is no entry point any more"]);
});

test("recording a release adds names and drops none", () => {
  const added = Array.from({ length: 50 }, (_, index) => `name${index + 10}`);
  const recorded = parseExports(
    formatExports(
      released,
      new Map([
        ["@x/a", added],
        ["@x/b", ["b"]],
      ]),
    ),
  );
  expect(Object.fromEntries(recorded)).toEqual({ "@x/a": ["Lamp", ...added, "type:Color"], "@x/b": ["b"] });
});

import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";

const source = join(import.meta.dirname, "../src");

/** From the bottom up. The README has the same table, in which the translation and the migrations are left out. */
const levels = [
  ["translation"],
  ["api"],
  ["local", "cluster"],
  ["migrations"],
  ["data", "network", "history"],
  ["deployment"],
  ["commands"],
  ["entry point"],
];

function partOf(file: string): string {
  const [top, folder = ""] = file.split("/");
  if (file === "deploy/index.ts" || top === "internal") return "entry point";
  if (top === "migrations") return file === "migrations/record.ts" ? "translation" : top;
  return top === "deploy" ? folder : "translation";
}

const levelOf = (file: string): number => levels.findIndex((parts) => parts.includes(partOf(file)));

const files = globSync("**/*.ts", { cwd: source });
const imports = files.flatMap((from) =>
  Array.from(readFileSync(join(source, from), "utf8").matchAll(/ from "(\.[^"]+)";$/gm), ([, path = ""]) => ({
    from,
    to: join(dirname(from), path),
  })),
);

test("every file has a level, and imports only its own folder and lower levels", () => {
  expect(imports.length).toBeGreaterThan(files.length);
  expect(files.filter((file) => levelOf(file) < 0)).toEqual([]);
  expect(imports.filter(({ from, to }) => partOf(from) !== partOf(to) && levelOf(to) >= levelOf(from))).toEqual([]);
});

test("no directories of the deployer import each other in a circle", () => {
  let edges = imports
    .map(({ from, to }) => ({ from: dirname(from), to: dirname(to) }))
    .filter(({ from, to }) => from !== to && from.startsWith("deploy/") && to.startsWith("deploy/"));
  // A directory that imports nothing is in no circle. Each round removes the imports of those.
  for (let count = Infinity; edges.length < count;) {
    count = edges.length;
    const importers = new Set(edges.map(({ from }) => from));
    edges = edges.filter(({ to }) => importers.has(to));
  }
  expect([...new Set(edges.map(({ from, to }) => `${from} → ${to}`))]).toEqual([]);
});

/** The parts of packaging that need no package. `apps/node/test/processes/package.long.test.ts` installs one. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runInThisContext } from "node:vm";
import { expect, onTestFinished, test } from "vitest";
import { readSource, root, sourceFiles } from "../workspace.ts";
import { chunkText } from "./chunk-text.ts";
import { libraryLicenses } from "./licenses.ts";
import { bundledPackages, entryModules } from "./modules.ts";
import { nodeVersion } from "./node-binary.ts";

function directoryWith(files: Readonly<Record<string, string>> = {}): string {
  const directory = mkdtempSync(join(tmpdir(), "revoada-packaging-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  return directory;
}

test("every module that another starts by its path is an entry of the bundle", () => {
  const packages = bundledPackages();
  const sources = new Set(
    packages.flatMap(({ folder }) => sourceFiles(`${folder}/src`, (path) => path.endsWith(".ts"))),
  );
  const named = new Set<string>();
  for (const path of sources) {
    const text = readSource(path);
    if (!text.includes("import.meta.")) continue;
    const code = text.replaceAll(/(?:from |import\()"[^"]+"/g, "");
    for (const [, name = ""] of code.matchAll(/["`]([\w./-]+?)(?:\.[jt]s"|\$\{extension\}`|", import\.meta\.url)/g))
      named.add(join(path, "..", `${name}.ts`));
  }
  const started = named.intersection(sources);
  expect(started.size).toBeGreaterThan(10);
  expect([...started.difference(new Set(entryModules(packages)))]).toEqual([]);
});

test("a package has the Node that the workflows set up", () => {
  expect(readSource(".github/actions/setup/action.yml")).toContain(`node-version: ${nodeVersion}\n`);
});

const getter = (name: string): string =>
  `Object.defineProperty(exports, "${name}", {\n\tenumerable: true,\n\tget: function() {\n\t\treturn ${name};\n\t}\n});`;

function runChunk(code: string): { readonly exports: Record<string, unknown>; readonly loaded: readonly string[] } {
  const exports = {};
  const loaded: string[] = [];
  const text = chunkText(code);
  expect(text.split("\n")).toHaveLength(code.split("\n").length + 1);
  (runInThisContext(text) as (...values: unknown[]) => void)(exports, (name: string) => {
    loaded.push(name);
    return process.getBuiltinModule(name);
  });
  return { exports, loaded };
}

test("a chunk exports a constant as a value, and a variable stays live", () => {
  const { exports } = runChunk(`let count = 0;\nfunction add() { count += 1; }\n${getter("count")}\n${getter("add")}`);
  expect(Object.getOwnPropertyDescriptor(exports, "add")).toHaveProperty("value");
  (exports["add"] as () => void)();
  expect(exports["count"]).toBe(1);
});

test("a chunk loads a module of Node once, at its first use", () => {
  const { exports, loaded } = runChunk(`let node_os = require("node:os");\nlet node_events = require("node:events");
    exports.use = () => [new node_events.EventEmitter().eventNames(), ...node_os.EOL, node_os.EOL];`);
  expect(loaded).toEqual([]);
  expect((exports["use"] as () => unknown)()).toEqual([[], "\n", "\n"]);
  expect(loaded).toEqual(["node:events", "node:os"]);
});

test("a module of Node that is used as a whole, or named in a string, is loaded as before", () => {
  const declaration = 'let node_os = require("node:os");\n';
  expect(runChunk(`${declaration}exports.all = node_os;`).exports["all"]).toHaveProperty("EOL");
  expect(runChunk(`${declaration}exports.name = "node_os.txt";`).exports["name"]).toBe("node_os.txt");
});

const library = (license: string, files = {}): string =>
  directoryWith({ "package.json": JSON.stringify({ name: "left", version: "1.0.0", license }), ...files });

test("a library's licence and notice are passed on, and one without a text fails the build", () => {
  expect(libraryLicenses([library("MIT", { "LICENCE.md": "terms", NOTICE: "credit" })])).toBe(
    "left 1.0.0 (MIT)\n\nterms\n\ncredit\n",
  );
  expect(libraryLicenses([library("Apache-2.0 OR MIT")])).toContain("Apache License 2.0");
  expect(() => libraryLicenses([library("MIT")])).toThrow('left@1.0.0 has no licence file, and its licence is "MIT"');
});

test.for([
  [["--arch", "arm"], '--arch is "arm", expected x64 or arm64'],
  [["--format", "rpm"], '--format is "rpm", expected deb or tar.gz'],
] as const)("%j is refused before anything is written", ([words, message]) => {
  const output = directoryWith();
  const done = spawnSync(process.execPath, [join(root, "tools/package/main.ts"), "--output", output, ...words]);
  expect(done.stderr.toString()).toContain(message);
  expect(done.status).toBe(2);
  expect(readdirSync(output)).toEqual([]);
});

test("the command gives the daemon the settings of malloc with which it would restart itself", () => {
  const release = directoryWith();
  writeFileSync(join(release, "revoada"), readSource("tools/package/revoada.sh"), { mode: 0o755 });
  writeFileSync(join(release, "node"), "#!/bin/sh\nenv | grep ^MALLOC | sort\n", { mode: 0o755 });
  const run = (command: string, ...words: string[]): string =>
    spawnSync(command, words, { env: { PATH: process.env["PATH"] }, encoding: "utf8" }).stdout;
  const restarted = `import { restartWithOneArena } from "${join(root, "apps/node/src/tuning/malloc-arenas.ts")}";
    process.execve = (_path, _words, env) => console.log(Object.entries(env).map((pair) => pair.join("=")).filter((line) => line.startsWith("MALLOC")).sort().join("\\n"));
    restartWithOneArena();`;
  const expected = run(process.execPath, "--input-type=module", "--eval", restarted);
  expect(expected).toContain("MALLOC_ARENA_MAX=1");
  expect(run(join(release, "revoada"), "up")).toBe(expected);
  expect(run(join(release, "revoada"), "status")).toBe("");
});

import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { readSource, root } from "./workspace.ts";

const bootstrap = readSource("tools/bootstrap.mjs");

test.for([
  ["tools/bootstrap.mjs", "start"],
  ["tools/bootstrap.mjs", "test"],
  ["tools/revoada.mjs", "version"],
] as const)("on an older Node, %s %s says that it needs Node 26, and starts nothing", ([script, word]) => {
  const older = 'data:text/javascript,Object.defineProperty(process.versions, "node", { value: "24.9.0" })';
  const words = ["--import", older, join(root, script), word];
  // With an empty path, any program that it started would fail with another message.
  const done = spawnSync(process.execPath, words, { encoding: "utf8", env: { PATH: "" } });
  expect(done).toMatchObject({ status: 1, stdout: "", stderr: "revoada: needs Node 26 or newer, this is 24.9.0\n" });
});

test("the bootstrap runs on bare Node: it imports nothing that would have to be installed", () => {
  const imported = [...bootstrap.matchAll(/^import .* from "([^"]+)";$/gm)].map(([, specifier]) => specifier);
  expect(imported.length).toBeGreaterThan(0);
  expect(imported.filter((specifier) => specifier?.startsWith("node:") !== true)).toEqual([]);
});

test("an unknown job is refused in one line, before anything is fetched", () => {
  const done = spawnSync(process.execPath, [join(root, "tools", "bootstrap.mjs"), "stop"], { encoding: "utf8" });
  expect(done.status).toBe(2);
  expect(done.stdout).toBe("");
  expect(done.stderr).toBe(
    'revoada: unknown job "stop", expected one of: start, test, verify, checks, torture, add, pack, package, bundle\n',
  );
});

test("npm keeps the lock file when it packs the repository, as it does to install from a git URL", () => {
  const cwd = mkdtempSync(join(tmpdir(), "revoada-pack-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const name of ["package.json", "pnpm-lock.yaml"]) writeFileSync(join(cwd, name), readSource(name));
  const done = spawnSync("npm", ["pack", "--dry-run", "--json", "--offline"], { cwd, encoding: "utf8" });
  expect(done.stdout).toContain('"path": "pnpm-lock.yaml"');
});

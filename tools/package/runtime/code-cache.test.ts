import { spawnSync } from "node:child_process";
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { codeCacheDirectory } from "./cache-directory.ts";

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "revoada-code-cache-"));
});

afterEach(() => {
  vi.restoreAllMocks();
  rmSync(folder, { recursive: true });
});

function directory(name: string, mode = 0o755): string {
  mkdirSync(join(folder, name));
  chmodSync(join(folder, name), mode);
  return join(folder, name);
}

test("the owner of an installation has a private cache in it", () => {
  const found = codeCacheDirectory(directory("release"), {});
  expect(found).toBe(join(folder, "release/cache"));
  expect(statSync(found as string).mode & 0o777).toBe(0o700);
});

test("a directory that others may write to is passed over, and a user's cache holds one installation", () => {
  const environment = { HOME: directory("home") };
  const caches = join(folder, "home/.cache/revoada-code");
  expect(codeCacheDirectory(directory("old", 0o775), environment)).toBe(join(caches, "old"));
  expect(codeCacheDirectory(directory("new", 0o1777), environment)).toBe(join(caches, "new"));
  expect(readdirSync(caches)).toEqual(["new"]);
  chmodSync(caches, 0o777);
  expect(codeCacheDirectory(join(folder, "new"), environment)).toBeUndefined();
});

test("under sudo with another user's home and installation, there is no cache", () => {
  const environment = { HOME: directory("home") };
  vi.spyOn(process, "geteuid").mockReturnValue(statSync(folder).uid + 1);
  expect(codeCacheDirectory(directory("release"), environment)).toBeUndefined();
  expect(readdirSync(folder, { recursive: true, encoding: "utf8" }).toSorted()).toEqual(["home", "release"]);
});

/** In a process of its own, because V8 remembers what it has compiled. */
function start(): string {
  const script = `import { CodeCache } from "${join(import.meta.dirname, "code-cache.ts")}";
    const cache = new CodeCache("cache");
    const script = cache.compile("chunk.js", "chunk");
    console.log(script.runInThisContext()(), script.cachedDataRejected === false ? "cached" : "compiled");
    cache.saveMissing();`;
  const done = spawnSync(process.execPath, ["--input-type=module", "--eval", script], {
    cwd: folder,
    encoding: "utf8",
  });
  return `${done.stdout}${done.stderr}`.trim();
}

test("cached code is used, unless it is damaged or its source has changed", () => {
  writeFileSync(join(folder, "chunk.js"), "() => 1");
  expect([start(), start()]).toEqual(["1 compiled", "1 cached"]);
  // V8 compares only the lengths.
  writeFileSync(join(folder, "chunk.js"), "() => 2");
  expect(start()).toBe("2 compiled");
  const file = join(folder, "cache/chunk.code");
  writeFileSync(file, readFileSync(file).fill(0, 64));
  expect([start(), start()]).toEqual(["2 compiled", "2 cached"]);
});

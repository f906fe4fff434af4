import { mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { makeDirectories } from "../src/node/make-directories.ts";

const root = mkdtempSync(join(tmpdir(), "make-directories-"));
afterAll(() => rmSync(root, { recursive: true }));

test("creates missing directories owner-only, and returns the topmost one created", async () => {
  const deep = join(root, "a", "b", "c");
  expect(await makeDirectories(deep)).toBe(join(root, "a"));
  for (const made of [join(root, "a"), deep]) expect(statSync(made).mode & 0o777).toBe(0o700);
  expect(await makeDirectories(deep)).toBeUndefined();
  expect(await makeDirectories(join(deep, "d"))).toBe(join(deep, "d"));
});

test("allows concurrent creation of the same directory", async () => {
  const shared = join(root, "shared", "x", "y");
  await Promise.all(Array.from({ length: 8 }, () => makeDirectories(shared)));
  expect(statSync(shared).isDirectory()).toBe(true);
});

test("refuses a path that is a file or lies below one", async () => {
  const file = join(root, "file");
  writeFileSync(file, "");
  await expect(makeDirectories(file)).rejects.toMatchObject({ code: "EEXIST" });
  await expect(makeDirectories(join(file, "below"))).rejects.toMatchObject({ code: "ENOTDIR" });
});

test.runIf(process.platform === "linux")("terminates on a file system that cannot create directories", async () => {
  await expect(makeDirectories("/proc/made-by-a-test/below")).rejects.toMatchObject({ code: "ENOENT" });
});

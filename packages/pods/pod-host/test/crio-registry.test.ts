import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { silentLogger } from "@revoada/fabric";
import { expect, test } from "vitest";
import { admitRegistry } from "../src/pods/crio-registry.ts";
import { temporaryDirectory } from "./helpers.ts";

async function warningsOf(location: string, directory: string): Promise<readonly string[]> {
  const warnings: string[] = [];
  await admitRegistry(location, { ...silentLogger, warn: (message) => void warnings.push(message) }, directory);
  return warnings;
}

test("the entry is readable by all, and a reload is asked for only when it changes", async () => {
  const directory = join(temporaryDirectory(), "containers", "registries.conf.d");
  const file = join(directory, "revoada.conf");
  const reload = [expect.stringContaining("systemctl reload crio")];
  expect(await warningsOf("127.0.0.1:7399", directory)).toEqual(reload);
  expect(await warningsOf("127.0.0.1:7399", directory)).toEqual([]);
  expect(await warningsOf("127.0.0.1:5000", directory)).toEqual(reload);
  expect(readFileSync(file, "utf8")).toMatch(/^#.*\n\[\[registry\]\]\nlocation = "127.0.0.1:5000"\ninsecure = true\n$/);
  expect(statSync(file).mode & 0o777).toBe(0o644);
});

test("a directory that cannot be written gives a warning and stops no pull", async () => {
  const blocked = join(temporaryDirectory(), "file");
  writeFileSync(blocked, "");
  expect(await warningsOf("127.0.0.1:7399", blocked)).toEqual([expect.stringContaining("failed")]);
});

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { importPackage } from "../src/packages.ts";

test("a syntax error in a plugin names the command that shows its place", async () => {
  const folder = mkdtempSync(join(tmpdir(), "revoada-packages-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, "plugin.mjs");
  writeFileSync(path, "export const facePlugin = ;");
  await expect(importPackage(path)).rejects.toThrow(`Unexpected token ';' (for the file and line, run: node ${path})`);
});

import { mkdirSync, mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { keepFile } from "../src/keep-file.ts";

test.for(["", "text"])("a file with %j needs no write to stay so, and outlasts a failed one", async (text) => {
  using directory = mkdtempDisposableSync(join(tmpdir(), "revoada-keep-"));
  const path = join(directory.path, "network", "file");
  await keepFile(path, text);
  // Makes each write fail, also for root.
  mkdirSync(`${path}.new`);
  await keepFile(path, text);
  await expect(keepFile(path, "other")).rejects.toMatchObject({ code: "EISDIR" });
  expect(readFileSync(path, "utf8")).toBe(text);
});

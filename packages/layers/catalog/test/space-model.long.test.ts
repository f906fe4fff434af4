import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileStore } from "@revoada/catalog/file";
import { expect, onTestFinished, test } from "vitest";
import { compareWithModel } from "./space-model.ts";

test.each([2, 5, 8])(
  "random requests to a space in a file match a space in memory, seed %i",
  { timeout: 180_000 },
  async (seed) => {
    const directory = mkdtempSync(join(tmpdir(), "revoada-test-"));
    const store = await fileStore({ directory });
    onTestFinished(() => store.close().finally(() => rmSync(directory, { recursive: true })));
    await expect(compareWithModel(seed, 100, store)).resolves.toBeUndefined();
  },
);

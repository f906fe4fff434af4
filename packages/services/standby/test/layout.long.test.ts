import { join } from "node:path";
import { expect, test } from "vitest";
import { formatImage, hasMisfit } from "../src/btrfs/tree-nodes.ts";
import { canRun, machine, shell } from "./real-pools.ts";

test.skipIf(!canRun)("a pool with sectors of 16 KiB needs rebuilding, and a new one does not", async () => {
  const { folder } = await machine("files");
  shell(folder, "truncate -s 256M old new; mkfs.btrfs -qK --sectorsize 16k old 2>&1");
  await formatImage(join(folder, "new"), "small");
  expect(await hasMisfit(join(folder, "old"), "sectors")).toBe(true);
  expect(await hasMisfit(join(folder, "new"), "sectors")).toBe(false);
});

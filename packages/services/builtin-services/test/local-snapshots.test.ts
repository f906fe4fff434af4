import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Revision } from "@revoada/fabric";
import { expect, onTestFinished, test } from "vitest";
import { localSnapshots } from "../src/snapshots/files.ts";
import { saveIfDue } from "../src/snapshots/save.ts";

function setUp() {
  const directory = mkdtempSync(join(tmpdir(), "snapshots-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const save = (minute: number, revision: number, { cluster = "aa", spare = 1000, isDamaged = false } = {}) =>
    saveIfDue({
      ...{ directory, cluster, keep: 3, intervalMs: 600_000, signal: new AbortController().signal },
      nowMs: Date.UTC(2026, 0, 1, 0, minute),
      spareBytes: async () => spare,
      catalog: {
        revision: () => revision as Revision,
        async *snapshot() {
          yield Buffer.from(`state ${revision}`);
          if (isDamaged) throw new Error("checksum mismatch");
        },
      },
    });
  const kept = async () => (await localSnapshots(directory)).map(({ revision }) => revision);
  return { directory, folder: join(directory, "snapshots"), save, kept };
}

test("the newest snapshots are kept, readable only by their owner", async () => {
  const { directory, save, kept } = setUp();
  for (const step of [1, 2, 3, 4]) await save(10 * step, step);
  expect(await kept()).toEqual([4, 3, 2]);
  const { path } = (await localSnapshots(directory))[0]!;
  expect([readFileSync(path, "utf8"), statSync(path).mode & 0o777]).toEqual(["state 4", 0o600]);
});

test("nothing is saved before the interval has passed, or while nothing changes", async () => {
  const { save, kept } = setUp();
  await save(0, 1);
  await save(9, 2);
  await save(60, 1);
  expect(await kept()).toEqual([1]);
});

test("a new cluster in the same directory leaves the snapshots of the old one", async () => {
  const { save, kept } = setUp();
  await save(0, 99, { cluster: "bb" });
  for (const step of [1, 2, 3, 4]) await save(10 * step, step);
  expect(await kept()).toEqual([4, 3, 2, 99]);
});

test("a store that fails while it is read costs no snapshot and leaves no file", async () => {
  const { folder, save, kept } = setUp();
  for (const step of [1, 2, 3]) await save(10 * step, step);
  await expect(save(40, 4, { isDamaged: true })).rejects.toThrow("checksum mismatch");
  expect([await kept(), readdirSync(folder).length]).toEqual([[3, 2, 1], 3]);
});

test("on a nearly full disk only the latest snapshot stays", async () => {
  const { save, kept } = setUp();
  for (const step of [1, 2, 3]) await save(10 * step, step);
  await expect(save(40, 4, { spare: 3 })).rejects.toMatchObject({ code: "DISK_FULL" });
  expect(await kept()).toEqual([3]);
});

test("after the clock was set back, snapshots from the future go first", async () => {
  const { save, kept } = setUp();
  await save(9000, 1);
  for (const step of [2, 3, 4]) await save(10 * step, step);
  expect(await kept()).toEqual([4, 3, 2]);
});

test("the leftover of a crash is deleted, and an operator's file stays", async () => {
  const { folder, save } = setUp();
  await save(0, 1);
  for (const name of ["x.rvds.0a1b.tmp", "mine.rvds"]) writeFileSync(join(folder, name), "");
  await save(10, 2);
  expect(readdirSync(folder).filter((name) => !name.startsWith("2026"))).toEqual(["mine.rvds"]);
});

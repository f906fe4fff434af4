import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { thawRecorded } from "../src/agent/pods/cgroup-freezer.ts";

test("a group that cannot be thawed keeps the record until it is gone, and holds up no other group", async () => {
  const folder = mkdtempSync(join(tmpdir(), "revoada-thaw-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const record = join(folder, "frozen");
  const broken = join(folder, "broken");
  mkdirSync(join(broken, "cgroup.freeze"), { recursive: true });
  writeFileSync(join(folder, "cgroup.freeze"), "1");
  writeFileSync(record, `${broken}\n${folder}`);
  await expect(thawRecorded(record)).rejects.toMatchObject({ code: "EISDIR" });
  expect(readFileSync(join(folder, "cgroup.freeze"), "utf8")).toBe("0");
  expect(existsSync(record)).toBe(true);
  rmSync(broken, { recursive: true });
  await thawRecorded(record);
  expect(existsSync(record)).toBe(false);
});

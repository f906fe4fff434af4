import { chmodSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { giveToGroup, openIfNew } from "../src/agent/volumes/ownership.ts";

const modeOf = (path: string) => statSync(path).mode & 0o7777;

function volumeWithFile() {
  const root = mkdtempSync(join(tmpdir(), "revoada-owners-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  chmodSync(root, 0o755);
  mkdirSync(join(root, "lost+found"));
  writeFileSync(join(root, "file"), "", { mode: 0o600 });
  return { root, file: join(root, "file") };
}

test.skipIf(process.platform !== "linux")("OnRootMismatch changes files once, and Always each time", () => {
  const { root, file } = volumeWithFile();
  const modes = [true, true, false].map((trustsRoot) => {
    chmodSync(file, 0o600);
    giveToGroup(root, statSync(root).gid, trustsRoot);
    return modeOf(file);
  });
  expect(modes).toEqual([0o660, 0o600, 0o660]);
});

test("a volume is opened to all users only if it has no data", () => {
  const { root, file } = volumeWithFile();
  openIfNew(root);
  expect(modeOf(root)).toBe(0o755);
  rmSync(file);
  openIfNew(root);
  expect(modeOf(root)).toBe(0o777);
});

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";

const main = ["--conditions=@revoada/source", join(import.meta.dirname, "../src/main.ts")];

test("a shared file is fetched by its ticket, and not by one with another node's key", async () => {
  const cwd = mkdtempSync(join(tmpdir(), "content-share-"));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  const original = Buffer.alloc(300_000, "shared file");
  writeFileSync(join(cwd, "original"), original);
  const sharer = spawn(process.execPath, [...main, "share", "original"], { cwd });
  onTestFinished(() => void sharer.kill("SIGKILL"));
  const ticket = String(await once(sharer.stdout, "data")).trim();
  const get = (from: string) => promisify(execFile)(process.execPath, [...main, "get", "copy", from], { cwd });

  await expect(get(ticket.replace(/@\w+@/, `@${"1".repeat(64)}@`))).rejects.toThrow("no reachable node");
  expect((await get(ticket)).stdout).toBe("300000 bytes verified and saved to copy\n");
  expect(readFileSync(join(cwd, "copy")).equals(original)).toBe(true);
});

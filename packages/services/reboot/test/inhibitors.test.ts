import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { linuxSystem } from "../src/machine/system.ts";

/** The obstacle of a machine whose `busctl` is this script. */
function obstacleWith(script: string): Promise<string | undefined> {
  const directory = mkdtempSync(join(tmpdir(), "revoada-inhibitors-"));
  writeFileSync(join(directory, "busctl"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  vi.stubEnv("PATH", `${directory}:${process.env["PATH"]}`);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    vi.restoreAllMocks();
    rmSync(directory, { recursive: true });
  });
  return linuxSystem(directory, ["true"], true).obstacle();
}

const listing = (...rows: readonly unknown[]) => `echo '${JSON.stringify({ type: "a(ssssuu)", data: [rows] })}'`;
const harmless = [
  ["shutdown", "Unattended Upgrades Shutdown", "waits", "delay", 0, 1],
  ["sleep:idle", "player", "plays", "block", 1000, 2],
  ["shutdown", "desktop", "has a session", "block-weak", 1000, 3],
];

test("only an inhibitor that blocks a shutdown keeps a machine from rebooting", async () => {
  expect(await obstacleWith(listing(...harmless))).toBeUndefined();
  expect(await obstacleWith(listing(...harmless, ["shutdown:sleep", "APT", "installs", "block", 0, 4]))).toBe(
    "has a shutdown inhibitor of APT (installs)",
  );
});

test("a machine without logind has no inhibitors", async () => {
  expect(await obstacleWith("echo Failed to connect to bus >&2; exit 1")).toBeUndefined();
});

test("a list that does not come in time is an obstacle", async () => {
  vi.spyOn(AbortSignal, "timeout").mockReturnValue(AbortSignal.abort(new Error("too late")));
  expect(await obstacleWith(listing())).toBe("cannot list its shutdown inhibitors: too late");
});

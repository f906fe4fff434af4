import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";

const canRun = spawnSync("unshare", ["--net", "sh", "-c", "nft list ruleset && conntrack -L"]).status === 0;

test.skipIf(!canRun).each([
  ["a backend that is dead", "dead-backend"],
  ["an address that has no rules yet", "no-rules"],
])("a client that began to connect to %s reaches the next backend (needs root, nft and conntrack)", (_, start) => {
  const node = [process.execPath, "--conditions=@revoada/source", join(import.meta.dirname, "attempt-client.ts")];
  const { stdout, stderr } = spawnSync("unshare", ["--net", ...node, start], { encoding: "utf8", timeout: 30_000 });
  expect(stdout.trim(), stderr).toBe("connected");
});

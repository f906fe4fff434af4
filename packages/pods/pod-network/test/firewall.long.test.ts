import { spawnSync } from "node:child_process";
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";

const namespaces = ["--net", "--mount"];
const canRun = spawnSync("unshare", [...namespaces, "nft", "list", "ruleset"]).status === 0;

test.skipIf(!canRun).each([
  [1, "full"],
  [2_000, "full"],
  [2_000, "free"],
])("%i Services get a new endpoint while the disk is %s (needs root and nft)", (count, disk) => {
  using directory = mkdtempDisposableSync(join(tmpdir(), "revoada-firewall-"));
  const node = [process.execPath, "--conditions=@revoada/source", join(import.meta.dirname, "firewall-client.ts")];
  const { stdout, stderr } = spawnSync("unshare", [...namespaces, ...node, directory.path, String(count), disk], {
    encoding: "utf8",
    timeout: 100_000,
    maxBuffer: 2 ** 24,
  });
  expect(stdout.match(/dnat to 10\.244\.1\.\d+/g), stderr).toEqual(Array(count).fill("dnat to 10.244.1.3"));
});

test.skipIf(!canRun)("NetworkPolicies change, and are repaired, while the disk is full (needs root and nft)", () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), "revoada-policies-"));
  const node = [process.execPath, "--conditions=@revoada/source", join(import.meta.dirname, "saved-tables-client.ts")];
  const { status, stderr } = spawnSync("unshare", [...namespaces, ...node, directory.path], {
    encoding: "utf8",
    timeout: 100_000,
  });
  expect(status, stderr).toBe(0);
});

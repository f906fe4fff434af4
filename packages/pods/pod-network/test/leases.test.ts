import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { removeEmptyLeases, removeEmptyResults } from "../src/cni-config.ts";

test("leases that a power loss emptied are removed, and other leases and the lock stay", async () => {
  const directory = mkdtempSync(join(tmpdir(), "revoada-leases-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const leases = join(directory, "revoada");
  mkdirSync(leases);
  for (const [name, text] of Object.entries({ "10.244.0.2": "", "10.244.0.3": "container", lock: "" }))
    writeFileSync(join(leases, name), text);
  await removeEmptyLeases(directory);
  expect(readdirSync(leases)).toEqual(["10.244.0.3", "lock"]);
});

test("results that a power loss emptied are removed, and those of other networks stay", async () => {
  const directory = mkdtempSync(join(tmpdir(), "revoada-results-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const [name, text] of Object.entries({ "other-a-eth0": "", "revoada-b-eth0": "", "revoada-c-eth0": "{}" }))
    writeFileSync(join(directory, name), text);
  await removeEmptyResults(directory);
  expect(readdirSync(directory)).toEqual(["other-a-eth0", "revoada-c-eth0"]);
});

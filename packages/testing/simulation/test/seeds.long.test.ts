import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";

const main = fileURLToPath(new URL("../src/main.ts", import.meta.url));
const timeout = 3_600_000;

test.each([
  "consensus",
  "cluster --seeds 30",
  "formation",
  "workloads",
  "standby",
  "gossip",
  "backups",
  "what-if",
  "consensus --mutations",
  "cluster --mutations",
  "formation --mutations",
  "workloads --mutations",
  "standby --mutations",
  "backups --mutations",
  "what-if --mutations",
])("pnpm sim %s passes", { timeout }, (args) => {
  const command = ["--conditions=@revoada/source", main, ...args.split(" ")];
  const { status, stdout, stderr } = spawnSync(process.execPath, command, { encoding: "utf8", timeout });
  expect(status, stdout + stderr).toBe(0);
});

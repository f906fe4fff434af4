import { execFileSync, spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { missing } from "../../src/chaos/host.ts";

const root = join(import.meta.dirname, "../../../..");

test.skipIf(missing("namespaces") !== undefined)(
  "calls of the etcd API are linearizable and watches lose nothing through kills, cuts and a pause",
  () => {
    const options = { cwd: root, encoding: "utf8", timeout: 240_000 } as const;
    execFileSync(process.execPath, ["node_modules/typescript/bin/tsc", "-b", "apps/node/tsconfig.src.json"], options);
    const chaos = ["--conditions=@revoada/source", "apps/bench/src/chaos/main.ts", "--only", "etcd", "--seed", "1"];
    // The scenario's bridge stays out of the host's network.
    const { status, stdout, stderr } = spawnSync("unshare", ["--net", process.execPath, ...chaos], options);
    expect(status, stdout + stderr).toBe(0);
    expect(stdout).toMatch(/etcd API: \d{4,} of \d+ calls answered/);
  },
  480_000,
);

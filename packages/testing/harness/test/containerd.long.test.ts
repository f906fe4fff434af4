import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Machine, whyNoContainers } from "@revoada/harness/machines";
import { beforeAll, describe, expect, test } from "vitest";
import { casesOn } from "./containerd/cases.ts";
import { startMachine } from "./containerd/fixture.ts";

const obstacle = whyNoContainers();
if (obstacle !== undefined) process.stderr.write(`SKIPPED: the CRI runtime on containerd ${obstacle}\n`);

describe.skipIf(obstacle !== undefined)("on containerd", { timeout: 130_000 }, () => {
  const runCase = [
    process.execPath,
    "--conditions=@revoada/source",
    join(import.meta.dirname, "containerd/run-case.ts"),
  ];
  let machine: Machine;

  beforeAll(async () => {
    machine = await startMachine(mkdtempSync(join(tmpdir(), "revoada-cri-")));
    return async () => {
      await machine[Symbol.asyncDispose]();
      rmSync(machine.directory, { recursive: true });
    };
  }, 130_000);

  test.for(casesOn("").map(({ name }) => name))("%s", async (name, { skip }) => {
    skip(name.includes("hung share") && spawnSync("bindfs", ["-V"]).status !== 0, "needs bindfs");
    expect(await machine.run(...runCase, machine.directory, name)).toBe("passed");
  });
});

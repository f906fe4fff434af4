import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { expect, test } from "vitest";
import { ProcessFamily, runMark } from "../src/supervisor/process-table.ts";

test("without a cgroup, a kill finds marked processes that are inside execve", async () => {
  const mark = `${randomUUID()}/`;
  // Each `env` execs the next. The long variable makes the read of the environment take several calls.
  const args = [...Array.from({ length: 300 }, () => "env"), "sleep", "30"];
  const env = { PATH: "/usr/bin:/bin", LONG: "x".repeat(50_000), [runMark]: mark };
  for (let round = 0; round < 40; round += 1) {
    const exited = once(spawn("env", args, { env, stdio: "ignore" }), "exit");
    expect(await new ProcessFamily(undefined, mark).kill()).toBe(true);
    expect(await exited).toEqual([null, "SIGKILL"]);
  }
  expect(await new ProcessFamily(undefined, mark).kill()).toBe(false);
});

test("a run whose spawn failed has no processes", () => {
  expect(new ProcessFamily(undefined, `${randomUUID()}/`, 0).list()).toEqual([]);
});

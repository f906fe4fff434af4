import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { directoryProblem, watchReadiness } from "../src/pods/node-readiness.ts";

test.each([
  [9_000, []],
  [30_000, ["no containerd", ""]],
])("a problem that lasts %i ms is reported as %j", async (durationMs, expected) => {
  const [clock, stop, reports] = [virtualClock(), new AbortController(), [] as string[]];
  const endMs = clock.monotonicMs() + durationMs;
  const check = async () => (clock.monotonicMs() < endMs ? "no containerd" : undefined);
  const watching = watchReadiness(check, (message) => reports.push(message), {
    clock,
    logger: silentLogger,
    signal: stop.signal,
  });
  await clock.advanceAsync(60_000);
  stop.abort();
  await watching;
  expect(reports).toEqual(expected);
});

test("a directory that can no longer be written is a problem, with its cause", async () => {
  const directory = mkdtempSync(join(tmpdir(), "revoada-probe-"));
  const before = await directoryProblem(directory);
  rmSync(directory, { recursive: true });
  expect([before, await directoryProblem(directory)]).toEqual([undefined, expect.stringContaining("ENOENT")]);
});

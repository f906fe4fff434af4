import { mkdtempSync, rmSync } from "node:fs";
import promises from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Formation, type NodeId, silentLogger } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { shuttingDown } from "@revoada/workload/internal/objects";
import { expect, onTestFinished, test, vi } from "vitest";
import { FileSystems } from "../src/pods/file-systems.ts";
import { announcedProblems, gossipText } from "../src/pods/node-problems.ts";
import { directoryProblem, watchReadiness } from "../src/pods/node-readiness.ts";

test.each([
  [9_000, []],
  [30_000, ["no containerd", ""]],
])("a problem that lasts %i ms is reported as %j", async (durationMs, expected) => {
  const clock = virtualClock();
  const stop = new AbortController();
  const reports = [] as string[];
  const endMs = clock.monotonicMs() + durationMs;
  const check = async () => (clock.monotonicMs() < endMs ? { message: "no containerd" } : undefined);
  const watching = watchReadiness(check, (problem) => reports.push(problem?.message ?? ""), {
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

test.each([
  ["is full", { bfree: 1, bavail: 1 }, undefined],
  ["is out of inodes", { ffree: 3 }, undefined],
  ["is read-only", {}, "EROFS"],
  ["fails: EIO", {}, "EIO"],
  [undefined, {}, "ENOENT"],
  [undefined, { files: 0, ffree: 0 }, undefined],
])("the fault of a file system is %j with %j and the error %s", async (fault, change, code) => {
  const sound = { bsize: 4096, blocks: 9_000, bfree: 5_000, bavail: 5_000, files: 9_000, ffree: 5_000 };
  const statfs = vi.spyOn(promises, "statfs").mockResolvedValue({ ...sound, ...change } as never);
  const access = vi.spyOn(promises, "access").mockResolvedValue();
  if (code !== undefined) access.mockRejectedValue(Object.assign(new Error(code), { code }));
  syncBuiltinESMExports();
  const stop = new AbortController();
  onTestFinished(() => {
    stop.abort();
    vi.restoreAllMocks();
    syncBuiltinESMExports();
  });
  const clock = virtualClock();
  const fileSystems = new FileSystems({ clock, logger: silentLogger, signal: stop.signal });
  void fileSystems.watch(["/state"]);
  await clock.advanceAsync(10_000);
  expect(fileSystems.problem(["/state"])).toBe(fault && `the file system of /state ${fault}`);
  statfs.mockResolvedValue(sound as never);
  access.mockResolvedValue();
  await clock.advanceAsync(10_000);
  expect(fileSystems.problem(["/state"])).toBeUndefined();
});

test("health names live nodes that cannot start pods, with the root cause, unless they shut down", () => {
  const node = (name: string, isAlive: boolean, message: string) => ({
    id: name as NodeId,
    name,
    isAlive,
    facts: new Map([["pods.not-ready", gossipText(message)]]),
  });
  const long = `${"failed to start: ".repeat(50)}no runc`;
  const nodes = [node("a", true, long), node("b", false, long), node("c", true, shuttingDown), node("d", true, "")];
  const message = expect.stringMatching(/^node a cannot start pods: .{163}no runc$/);
  expect(announcedProblems(nodes, { nodes: new Map() }, "d" as NodeId)).toEqual([
    { subject: "pods", message, failsHealth: true },
  ]);
});

test("a restricted worker that cannot start pods fails only its own health", () => {
  const worker = { id: "w" as NodeId, name: "w", isAlive: true, facts: new Map([["pods.not-ready", "no runc"]]) };
  const formation = { nodes: new Map([["w", { limitedTo: "worker" }]]) } as unknown as Formation;
  const problems = ["w", "master"].flatMap((self) => announcedProblems([worker], formation, self as NodeId));
  expect(problems.map(({ failsHealth }) => failsHealth)).toEqual([true, false]);
});

import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { RunPod } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import type { ProcessRuntimeOptions } from "@revoada/workload/agent";
import { describe, expect, onTestFinished, test } from "vitest";
import { thawRecorded, whileGroupsFrozen } from "../src/agent/pods/cgroup-freezer.ts";
import { isRoot, processesWith, SharedRuntime, shell } from "./support/process-fixture.ts";

const hasFreezer = isRoot && readFileSync("/proc/self/mountinfo", "utf8").includes(" - cgroup2 ");
const pod: RunPod = { id: "paused-pod", namespace: "default", name: "db", ports: [], hostNetwork: false };
const inAMinute = () => process.hrtime.bigint() + 60_000_000_000n;

/** Starts a singleton whose two processes write whenever they run, and ends the session. */
async function start(limitMs: number, options: Partial<ProcessRuntimeOptions> = {}) {
  const folder = mkdtempSync(join(tmpdir(), "revoada-pause-"));
  const shared = new SharedRuntime(options);
  onTestFinished(async () => {
    await shared[Symbol.asyncDispose]();
    rmSync(folder, { recursive: true });
  });
  chmodSync(folder, 0o777);
  const file = join(folder, "beats");
  const written = () => (existsSync(file) ? readFileSync(file).length : 0);
  let runtime = await shared.open();
  await runtime.extendSession(inAMinute());
  await runtime.prepare(pod);
  const script = `beat() { while :; do echo >>${file}; sleep 0.01; done; }; beat & trap 'echo >>${file}' TERM; beat`;
  const started = await runtime.start(pod.id, { ...shell("main", script), exclusive: true });
  await runtime.allowPause?.(pod.id, limitMs);
  await expect.poll(written).toBeGreaterThan(0);
  return {
    folder,
    started,
    written,
    runtime: () => runtime,
    reopen: async () => void (runtime = await shared.open()),
    run: async () => (await runtime.pods())[0]?.runs[0],
    processes: () => processesWith(file),
    /** Resolves with what was written until the kernel had frozen all processes. */
    async pause(): Promise<number> {
      const group = groupOf(started.pid);
      await runtime.extendSession(0n);
      await expect.poll(() => readFileSync(join(group, "cgroup.events"), "utf8")).toContain("frozen 1");
      return written();
    },
  };
}

function groupOf(pid: number | undefined): string {
  const path = /^0::(.*)$/m.exec(readFileSync(`/proc/${pid}/cgroup`, "utf8"))?.[1];
  return [`/sys/fs/cgroup${path}`, `/sys/fs/cgroup/unified${path}`].find((one) => existsSync(one)) ?? "";
}

/** Many beats of a program that runs. */
const observationMs = 200;

describe.skipIf(!hasFreezer)("a paused process", () => {
  test("runs on only when it is resumed under a session, also by the next daemon", async () => {
    const { runtime, reopen, run, pause, written, started } = await start(60_000);
    const before = await pause();
    await reopen();
    await expect(runtime().resume?.(pod.id)).rejects.toMatchObject({ code: "RUNTIME_SESSION_ENDED" });
    await runtime().extendSession(inAMinute());
    await sleep(observationMs);
    expect(written()).toBe(before);
    expect(await run()).toMatchObject({ state: "running", isPaused: true });
    await runtime().resume?.(pod.id);
    await expect.poll(written).toBeGreaterThan(before);
    expect(await run()).toEqual(started);
  });

  test("is stopped instead once the permission was taken back", async () => {
    const { runtime, run } = await start(60_000);
    await runtime().allowPause?.(pod.id, 0);
    await runtime().extendSession(0n);
    await expect.poll(run).toMatchObject({ state: "exited" });
  });

  test.each(["a stop", "its limit", "the death of its supervisor"])("never runs again after %s", async (end) => {
    const { runtime, run, pause, written, processes, started } = await start(end === "its limit" ? 1_000 : 3_600_000);
    const supervisor = Number(/^PPid:\s*(\d+)/m.exec(readFileSync(`/proc/${started.pid}/status`, "utf8"))?.[1]);
    const before = await pause();
    if (end === "a stop") await runtime().stop(pod.id, "main", { graceMs: 3_600_000 });
    if (end === "the death of its supervisor") process.kill(supervisor, "SIGKILL");
    else await expect.poll(run).toMatchObject({ signal: "SIGKILL", cause: "session-ended" });
    await expect.poll(processes).toBe(0);
    expect(written()).toBe(before);
  });

  test("stays frozen when a backup thaws it, or the next daemon does that for a killed one", async () => {
    const { folder, pause, written, started } = await start(60_000);
    const record = join(folder, "frozen");
    const context = { record, clock: systemClock(), signal: new AbortController().signal };
    await whileGroupsFrozen([started], context, async () => {
      await pause();
    });
    const before = written();
    writeFileSync(record, groupOf(started.pid));
    await thawRecorded(record);
    await sleep(observationMs);
    expect(written()).toBe(before);
  });
});

test("without a freezer, a singleton that may be paused is stopped", async () => {
  const { runtime, run } = await start(3_600_000, { controlGroups: false });
  await runtime().extendSession(0n);
  await expect.poll(run).toMatchObject({ state: "exited", cause: "session-ended" });
});

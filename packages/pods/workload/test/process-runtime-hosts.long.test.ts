import { createSocket } from "node:dgram";
import { once } from "node:events";
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { AgentFrame, RunPod, RunSpec, RunStatus } from "@revoada/fabric";
import { askWitness } from "@revoada/utils/runtime";
import type { ProcessRuntime } from "@revoada/workload/agent";
import { afterAll, describe, expect, test } from "vitest";
import { startTicksOf } from "../src/supervisor/process-table.ts";
import { isRoot, processesWith, SharedRuntime, shell } from "./support/process-fixture.ts";

const pod: RunPod = { id: "host-pod", namespace: "default", name: "host", ports: [], hostNetwork: false };

async function run(runtime: ProcessRuntime, spec: RunSpec): Promise<RunStatus> {
  await runtime.prepare(pod);
  const end = new Promise<RunStatus>((resolve) => {
    const stop = runtime.onExit((status) => {
      if (status?.program !== spec.name) return;
      stop();
      resolve(status);
    });
  });
  await runtime.start(pod.id, spec);
  return end;
}

async function output(runtime: ProcessRuntime, program: string): Promise<string> {
  const frames: AgentFrame[] = [];
  for await (const frame of runtime.logs(pod.id, program, { stream: "stdout" }, new AbortController().signal))
    frames.push(frame);
  return Buffer.concat(frames.map(({ bytes }) => bytes)).toString("utf8");
}

describe("programs of the process runtime", () => {
  const shared = new SharedRuntime({ logs: { fileBytes: 50_000, files: 3 } });
  afterAll(() => shared[Symbol.asyncDispose]());

  test("a program that writes without end leaves a log of bounded size, which ends with its last line", async () => {
    await using fixture = await shared.fixture();
    await run(fixture.runtime, shell("main", "i=0; while [ $i -lt 30000 ]; do i=$((i+1)); echo line $i; done"));
    const directory = join(shared.directory, "pods", pod.id, "logs", "main");
    const sizes = readdirSync(directory).map((name) => statSync(join(directory, name)).size);
    expect(sizes).toHaveLength(3);
    // A file is closed after the write that fills it: one read of a pipe, and the heads of its lines.
    expect(Math.max(...sizes)).toBeLessThan(50_000 + 65_536 * 6);
    const lines = (await output(fixture.runtime, "main")).trimEnd().split("\n");
    // The oldest file may begin inside a line.
    lines.shift();
    const first = Number(lines[0]?.slice(5));
    expect(first).toBeGreaterThan(1);
    expect(lines).toEqual(Array.from({ length: 30_001 - first }, (_, index) => `line ${first + index}`));
  });

  test("a program can open /dev/stdout and /dev/stderr", async () => {
    await using fixture = await shared.fixture();
    await run(fixture.runtime, shell("main", "echo one; echo error > /dev/stderr && echo two > /dev/stdout"));
    expect(await output(fixture.runtime, "main")).toBe("one\ntwo\n");
  });

  test("variables whose names a shell does not know reach the program", async () => {
    await using fixture = await shared.fixture();
    await run(fixture.runtime, { ...shell("main", ""), command: ["env"], environment: { "my.name": "a b" } });
    expect(await output(fixture.runtime, "main")).toContain("my.name=a b\n");
  });

  test("mounts are seen by their program alone, at paths that the node does not have", async () => {
    await using fixture = await shared.fixture();
    const source = join(shared.directory, "volume");
    mkdirSync(source, { recursive: true });
    writeFileSync(join(source, "key"), "value\n");
    const mounts = [
      { source, path: "/revoada-test-volume", readOnly: true, isOfHost: false },
      { source, path: "/etc/revoada-test/deep", readOnly: false, isOfHost: false },
      { source: join(source, "key"), path: "/etc/revoada-test.conf", readOnly: true, isOfHost: false },
    ];
    const script = `cat /revoada-test-volume/key /etc/revoada-test/deep/key /etc/revoada-test.conf /etc/hostname > /dev/null &&
      cat /revoada-test-volume/key; echo no > /revoada-test-volume/key || echo kept`;
    await run(fixture.runtime, { ...shell("main", script), mounts });
    expect(await output(fixture.runtime, "main")).toBe("value\nkept\n");
    for (const path of ["/revoada-test-volume", "/etc/revoada-test", "/etc/revoada-test.conf"])
      expect(existsSync(path)).toBe(false);
  });

  test("a volume whose source is missing rejects with what is missing", async () => {
    await using fixture = await shared.fixture();
    await fixture.runtime.prepare(pod);
    const mounts = [{ source: "/revoada-no-such-source", path: "/mnt", readOnly: false, isOfHost: false }];
    const start = fixture.runtime.start(pod.id, { ...shell("main", "exit 0"), mounts });
    await expect(start).rejects.toMatchObject({
      code: "RUNTIME_START_FAILED",
      message: expect.stringContaining("/revoada-no-such-source"),
    });
  });

  test.skipIf(!isRoot)("[needs root] programs run as their namespace's user, or as they ask", async () => {
    await using fixture = await shared.fixture();
    await run(fixture.runtime, shell("default", "id -u; id -G"));
    expect(await output(fixture.runtime, "default")).toMatch(/^(2\d{9})\n\1\n$/);
    const user = { uid: 2000, gid: 2001, groups: [2002, 2003] };
    await run(fixture.runtime, { ...shell("chosen", "id -u; id -G"), user });
    expect(await output(fixture.runtime, "chosen")).toBe("2000\n2001 2002 2003\n");
  });

  test.skipIf(!isRoot)("[needs root] the user of the node is refused", async () => {
    await using fixture = await shared.fixture();
    await fixture.runtime.prepare(pod);
    const start = fixture.runtime.start(pod.id, { ...shell("main", "id"), user: { uid: 0, gid: 0, groups: [] } });
    await expect(start).rejects.toMatchObject({ code: "RUNTIME_FORBIDDEN_USER" });
  });

  test("a program has its OOM score, and its limits can be raised and lowered while it runs", async ({ skip }) => {
    await using fixture = await shared.fixture();
    const { runtime } = fixture;
    skip(!runtime.manifest.memoryLimits, "needs cgroups");
    await runtime.prepare(pod);
    const limits = { memoryBytes: 2 ** 25, oomScoreAdjust: 873 };
    const { pid } = await runtime.start(pod.id, { ...shell("main", "exec sleep 3601.5"), limits });
    expect(readFileSync(`/proc/${pid}/oom_score_adj`, "utf8")).toBe("873\n");
    const groups = readFileSync(`/proc/${pid}/cgroup`, "utf8");
    const [, controller, path] = /^\d+:(memory):(.*)$/m.exec(groups) ?? /^0:():(.*)$/m.exec(groups) ?? [];
    const file = `/sys/fs/cgroup/${controller}${path}/${controller ? "memory.limit_in_bytes" : "memory.max"}`;
    for (const memoryBytes of [2 ** 26, 2 ** 24]) {
      await runtime.resize?.(pod.id, "main", { limits: { memoryBytes }, podCpuRequestMillis: 0 });
      expect(Number(readFileSync(file, "utf8"))).toBe(memoryBytes);
    }
  });
});

describe("the supervisor", () => {
  test("a singleton dies with its supervisor", async () => {
    await using shared = new SharedRuntime();
    const runtime = await shared.open();
    await runtime.extendSession(process.hrtime.bigint() + 60_000_000_000n);
    await runtime.prepare(pod);
    await runtime.start(pod.id, { ...shell("main", "exec sleep 3608.5"), exclusive: true });
    await expect.poll(() => processesWith("3608.5")).toBe(1);
    await runtime[Symbol.asyncDispose]();
    process.kill(await supervisorPid(shared.directory), "SIGKILL");
    await expect.poll(() => processesWith("3608.5")).toBe(0);
    await shared.open();
  });

  test("a singleton with patience outlasts the session until its patience is withdrawn", async () => {
    await using shared = new SharedRuntime();
    const runtime = await shared.open();
    const other = { ...pod, id: "other" };
    await runtime.extendSession(process.hrtime.bigint() + 60_000_000_000n);
    await runtime.setPatience!(pod.id, Infinity);
    for (const one of [pod, other]) {
      await runtime.prepare(one);
      await runtime.start(one.id, { ...shell("main", "exec sleep 60"), exclusive: true });
    }
    const causes = async () => (await runtime.pods()).map(({ runs }) => runs[0]?.cause ?? runs[0]?.state);
    await runtime.extendSession(0n);
    await expect.poll(causes).toEqual(["running", "session-ended"]);
    await runtime.setPatience!(pod.id, 1_000);
    await expect.poll(causes).toEqual(["session-ended", "session-ended"]);
  });

  test("the supervisor confirms that programs run while the daemon is gone, and no longer than they do", async () => {
    const witness = { id: "node", addresses: [await freeUdpAddress()] };
    await using shared = new SharedRuntime({ witness });
    const runtime = await shared.open();
    const ask = () => askWitness(witness, 1_000);
    expect(await ask()).toBe("refused");
    await runtime.prepare(pod);
    const { pid } = await runtime.start(pod.id, shell("main", "exec sleep 60"));
    await runtime[Symbol.asyncDispose]();
    await expect.poll(ask).toBe("running");
    process.kill(pid!, "SIGKILL");
    await expect.poll(ask).toBe("refused");
    await shared.open();
  });

  test("a singleton's children die with its supervisor", async ({ skip }) => {
    await using shared = new SharedRuntime();
    const runtime = await shared.open();
    skip(!runtime.manifest.containment, "needs cgroups");
    await runtime.extendSession(process.hrtime.bigint() + 60_000_000_000n);
    await runtime.prepare(pod);
    await runtime.start(pod.id, { ...shell("main", "setsid sleep 3608.75 & exec sleep 3608.75"), exclusive: true });
    await expect.poll(() => processesWith("3608.75")).toBe(2);
    await runtime[Symbol.asyncDispose]();
    process.kill(await supervisorPid(shared.directory), "SIGKILL");
    await expect.poll(() => processesWith("3608.75"), { timeout: 10_000 }).toBe(0);
    await shared.open();
  });

  test("a supervisor that died is replaced, which ends the programs that it held", async () => {
    await using shared = new SharedRuntime();
    const runtime = await shared.open();
    await runtime.prepare(pod);
    await runtime.start(pod.id, shell("main", "exec sleep 3601.5"));
    const missed = new Promise<void>((resolve) => runtime.onExit((status) => status === undefined && resolve()));
    process.kill(await supervisorPid(shared.directory), "SIGKILL");
    await missed;
    expect((await runtime.pods())[0]?.runs).toEqual([]);
    expect(processesWith("3601.5")).toBe(0);
  });

  test("a supervisor without free descriptors refuses a start and keeps its programs", async () => {
    await using shared = new SharedRuntime();
    const runtime = await shared.open();
    await runtime.prepare(pod);
    const first = await runtime.start(pod.id, shell("first", "exec sleep 60"));
    const pid = await supervisorPid(shared.directory);
    const limitTo = (count: number) => execFileSync("prlimit", [`--pid=${pid}`, `--nofile=${count}:`]);
    limitTo(readdirSync(`/proc/${pid}/fd`).length + 2);
    await expect(runtime.start(pod.id, shell("second", "exec sleep 60"))).rejects.toThrow("too many open files");
    limitTo(1_024);
    await runtime.start(pod.id, shell("second", "exec sleep 60"));
    expect((await runtime.pods())[0]?.runs).toMatchObject([{ pid: first.pid, state: "running" }, { state: "running" }]);
  });

  test("a burst of starts with new mount points does not use up the supervisor's descriptors", async () => {
    await using shared = new SharedRuntime();
    const runtime = await shared.open();
    await runtime.prepare(pod);
    const source = join(shared.directory, "many");
    for (let index = 0; index < 128; index += 1) mkdirSync(join(source, String(index)), { recursive: true });
    execFileSync("prlimit", [`--pid=${await supervisorPid(shared.directory)}`, "--nofile=1500:"]);
    const mounts = [{ source, path: join(source, "new"), readOnly: false, isOfHost: false }];
    const specs = Array.from({ length: 20 }, (_, index) => ({ ...shell(`p${index}`, "exec sleep 60"), mounts }));
    const runs = await Promise.all(specs.map((spec) => runtime.start(pod.id, spec)));
    expect(new Set(runs.map(({ state }) => state))).toEqual(new Set(["running"]));
  });

  test.for([false, true])("without cgroups, a singleton dies with its supervisor (volumes: %s)", async (hasVolume) => {
    await using shared = new SharedRuntime({ controlGroups: false });
    const runtime = await shared.open();
    await runtime.extendSession(process.hrtime.bigint() + 60_000_000_000n);
    await runtime.prepare(pod);
    const supervisor = await supervisorPid(shared.directory);
    const mounts = hasVolume ? [{ source: shared.directory, path: "/mnt", readOnly: true, isOfHost: false }] : [];
    const { pid = 0 } = await runtime.start(pod.id, { ...shell("main", "exec sleep 60"), mounts, exclusive: true });
    expect(startTicksOf(pid)).toBeDefined();
    await runtime[Symbol.asyncDispose]();
    process.kill(supervisor, "SIGKILL");
    await expect.poll(() => startTicksOf(pid)).toBeUndefined();
    await shared.open();
  });

  test("kill ends every program and the supervisor at once", async () => {
    await using shared = new SharedRuntime();
    const runtime = await shared.open();
    await runtime.prepare(pod);
    await runtime.start(pod.id, shell("main", "setsid sleep 3601.75 & exec sleep 3601.75"));
    await runtime.kill();
    // The next one finds nothing that runs.
    const next = await shared.open();
    expect((await next.pods())[0]?.runs).toEqual([]);
    expect(processesWith("3601.75")).toBe(0);
  });

  test("without control groups, a child that left the session ends too, and the status says what is missing", async () => {
    await using shared = new SharedRuntime({ controlGroups: false });
    const runtime = await shared.open();
    expect(runtime.manifest).toMatchObject({ containment: false, memoryLimits: false });
    await runtime.prepare(pod);
    const status = await runtime.start(pod.id, {
      ...shell("main", "setsid sleep 3601.25 & exec sleep 3601.25"),
      limits: { memoryBytes: 1e8 },
    });
    expect(status.notes.join()).toMatch(/no control groups.*memory limit is not enforced/);
    await runtime.stop(pod.id, "main", { graceMs: 100 });
    expect(processesWith("3601.25")).toBe(0);
  });
});

/** Finds the supervisor by the directory in its command line. */
async function supervisorPid(directory: string): Promise<number> {
  const { readFile } = await import("node:fs/promises");
  for (const name of readdirSync("/proc").filter((one) => /^\d+$/.test(one))) {
    const line = await readFile(`/proc/${name}/cmdline`, "latin1").catch(() => "");
    if (line.includes("supervisor/main") && line.includes(directory)) return Number(name);
  }
  throw new Error("no supervisor runs");
}

async function freeUdpAddress(): Promise<string> {
  await using socket = createSocket("udp4");
  await once(socket.bind(0, "127.0.0.1"), "listening");
  return `127.0.0.1:${socket.address().port}`;
}

import type { ChildProcess } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { mkdtempSync, readFileSync, rmSync, statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { PodRuntime, VolumePlugin } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { systemClock } from "@revoada/fabric/node";
import { updateObject } from "@revoada/fabric/objects";
import type { NodeAgentOptions } from "@revoada/workload/agent";
import { isPodReady } from "@revoada/workload/objects";
import { expect, onTestFinished, test, vi } from "vitest";
import { SlowReadings } from "../src/agent/metrics/slow-readings.ts";
import { groupsOfRun } from "../src/core/agent/control-group-files.ts";
import { groupDisks, groupUsage, interfacesOf, machineCpu, machineDisks } from "../src/core/metrics/kernel-files.ts";
import { MetricsText } from "../src/core/metrics/metrics-text.ts";
import { PodTotals } from "../src/core/metrics/pod-totals.ts";
import { AgentFixture } from "./support/agent-fixture.ts";
import { SharedRuntime, shell } from "./support/process-fixture.ts";
import { VirtualRuntime } from "./support/virtual-runtime.ts";

const groupFiles: Record<string, Record<string, string>> = {
  v1: {
    "cpuacct.usage": "3000000000\n",
    "cpuacct.stat": "user 200\nsystem 100\n",
    "cpu.stat": "nr_periods 9\nnr_throttled 4\nthrottled_time 500000000\n",
    "cpu.cfs_quota_us": "50000\n",
    "cpu.cfs_period_us": "100000\n",
    "cpu.shares": "2\n",
    "memory.usage_in_bytes": "1000\n",
    "memory.limit_in_bytes": "9223372036854771712\n",
    "memory.stat": "rss 1\ninactive_file 1\ntotal_cache 400\ntotal_rss 600\ntotal_swap 7\ntotal_inactive_file 300\n",
    "memory.oom_control": "oom_kill_disable 0\noom_kill 1\n",
    "blkio.throttle.io_service_bytes_recursive": "8:0 Read 512\n8:0 Write 1024\nTotal 1536\n",
    "blkio.throttle.io_serviced_recursive": "8:0 Read 1\n8:0 Write 2\nTotal 3\n",
  },
  v2: {
    "cpu.stat":
      "usage_usec 3000000\nuser_usec 2000000\nsystem_usec 1000000\nnr_periods 9\nnr_throttled 4\nthrottled_usec 500000\n",
    "cpu.max": "50000 100000\n",
    "cpu.weight": "1\n",
    "memory.current": "1000\n",
    "memory.max": "max\n",
    "memory.swap.current": "7\n",
    "memory.stat": "anon 600\nfile 400\nfile_mapped 1\ninactive_file 300\n",
    "memory.events": "oom 2\noom_kill 1\n",
    "io.stat": "8:0 rbytes=512 wbytes=1024 rios=1 wios=2 dbytes=0 dios=0\n",
  },
};

test.for(Object.entries(groupFiles))(
  "the files of cgroup %s give seconds and bytes, and nothing for a missing one",
  ([, files]) => {
    const read = (name: string): string => files[name] ?? "";
    expect(groupUsage(read)).toEqual({
      ...{ cpuSeconds: 3, userSeconds: 2, systemSeconds: 1, periods: 9, throttledPeriods: 4, throttledSeconds: 0.5 },
      ...{ quotaMicroseconds: 50_000, periodMicroseconds: 100_000, shares: 2 },
      ...{ memory: 1000, workingSet: 700, rss: 600, cache: 400, swap: 7, memoryLimit: 0, memoryKills: 1 },
    });
    expect(groupDisks(read, machineDisks("   8  0 sda 5 0 8 0 5 0 8 0\n"))).toEqual([
      { device: "/dev/sda", reads: 1, writes: 2, readBytes: 512, writtenBytes: 1024 },
    ]);
  },
);

test("a run's cgroup is the one named after it, not one below that or one that it shares", () => {
  const hierarchies = [
    { version: 2, mountPoint: "/unified", controllers: [] },
    { version: 1, mountPoint: "/cpu", controllers: ["cpu", "cpuacct"] },
  ] as const;
  const membership = "2:name=systemd:/abc\n1:cpu,cpuacct:/system.slice\n0::/a.slice/crio-abc.scope/container\n";
  expect(groupsOfRun({ pod: "p", program: "main", containerId: "abc" }, membership, hierarchies)).toMatchObject([
    { mountPoint: "/unified", path: "/a.slice/crio-abc.scope" },
  ]);
});

test("a machine's usage leaves out idle, waiting and stolen time, and the links to pods", () => {
  expect(machineCpu("cpu  100 100 100 9000 900 50 50 700 30 0\n").cpuSeconds).toBe(4);
  const counters = "1 2 3 4 0 0 0 0 5 6 7 8 0 0 0 0";
  expect(interfacesOf(`    lo: ${counters}\nveth12: ${counters}\n  ens3:${counters}\n`)).toEqual([
    {
      name: "ens3",
      receive: { bytes: 1, packets: 2, errors: 3, dropped: 4 },
      transmit: { bytes: 5, packets: 6, errors: 7, dropped: 8 },
    },
  ]);
});

test("a pod's CPU time keeps that of ended runs, and begins at 0 where they are unknown", () => {
  const run = (runId: string, cpuSeconds: number) => [{ name: "main", runId, usage: { cpuSeconds } }];
  const totals = new PodTotals();
  const readings = [totals.add(run("a", 5), false), totals.add(run("a", 7), false), totals.add(run("b", 1), true)];
  expect(readings).toEqual([5, 7, 8].map((cpuSeconds) => ({ cpuSeconds })));
  expect(new PodTotals().add(run("b", 1), true).cpuSeconds).toBe(0);
});

test("a page groups samples by name, escapes labels and skips unknown values", () => {
  const page = new MetricsText();
  page.with({ image: 'a"\\\n' }, 5)("x_total", 1);
  page.with()("y", 2);
  page.with()("z", undefined);
  page.with()("x_total", 3);
  expect(page.render()).toBe(
    '# TYPE x_total counter\nx_total{image="a\\"\\\\\\n"} 1 5\nx_total 3\n# TYPE y gauge\ny 2\n',
  );
});

test("a reading that hangs delays one scrape, and is not started again", async () => {
  const clock = virtualClock();
  const readings = new SlowReadings<number>(clock);
  const read = vi.fn<() => Promise<number>>(() => new Promise(() => undefined));
  expect(await clock.run(readings.get("nfs", read))).toBeUndefined();
  clock.advance(3_600_000);
  expect(await readings.get("nfs", read)).toBeUndefined();
  expect(read).toHaveBeenCalledOnce();
});

function startAgent(runtime: PodRuntime, options?: Partial<NodeAgentOptions>): AgentFixture {
  const directory = mkdtempSync(join(tmpdir(), "revoada-metrics-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return new AgentFixture(directory, [runtime], options);
}

async function valuesOf({ agent }: AgentFixture, path: string, series: string): Promise<number[]> {
  await using stream = await agent.open({ verb: "metrics", path });
  const lines: string[] = [];
  for await (const { bytes } of stream.receive()) lines.push(...Buffer.from(bytes).toString().split("\n"));
  return lines.filter((line) => line.startsWith(series)).map((line) => Number(line.split(" ")[1]));
}

const onLinux = test.skipIf(process.platform !== "linux");

onLinux("a process without a cgroup is measured together with its children", async () => {
  await using shared = new SharedRuntime({ controlGroups: false });
  await using fixture = startAgent(await shared.open());
  await fixture.create("busy", { containers: [{ name: "main", command: ["sh", "-c", "while :; do :; done & wait"] }] });
  const read = async (name: string) =>
    (await valuesOf(fixture, "/metrics/cadvisor", `container_${name}{container="main"`))[0];
  await expect.poll(() => read("cpu_usage_seconds_total"), { timeout: 15_000 }).toBeGreaterThan(0.2);
  expect(await read("processes")).toBe(2);
  expect(await read("memory_working_set_bytes")).toBeGreaterThan(100_000);
  expect(await read("memory_cache")).toBeUndefined();
});

onLinux("pages that the processes of a run without a cgroup share count once", async () => {
  await using shared = new SharedRuntime({ controlGroups: false });
  const runtime = await shared.open();
  await runtime.prepare({ id: "p", namespace: "default", name: "p", ports: [], hostNetwork: false });
  const { pid } = await runtime.start("p", shell("main", `${"sleep 600 & ".repeat(20)}exec sleep 600`));
  const status = () => readFileSync(`/proc/${pid}/status`, "utf8");
  await expect.poll(status, { timeout: 15_000 }).toMatch(/^Name:\s+sleep[^]*State:\s+S/);
  const [usage] = await runtime.statistics();
  expect(usage?.processes).toBe(21);
  expect(usage?.memoryBytes).toBeLessThan(10 * 1024 * Number(/VmRSS:\s*(\d+)/.exec(status())?.[1]));
});

/** Counts the runs of `stat` from now on. */
function countStats(): () => number {
  const children: ChildProcess[] = [];
  const note = (message: unknown) => void children.push((message as { process: ChildProcess }).process);
  subscribe("child_process", note);
  onTestFinished(() => void unsubscribe("child_process", note));
  return () => children.filter(({ spawnfile }) => spawnfile === "stat").length;
}

onLinux("a claim on a path of the host, which may hang, is measured by a child process", async () => {
  const runtime = new VirtualRuntime("one", systemClock(), { ignoresTerm: () => false, onRun: () => undefined });
  await using fixture = startAgent(runtime, { claimDirectory: async () => tmpdir() });
  await fixture.create("a", {
    containers: [{ name: "main", command: ["run"] }],
    volumes: [{ name: "data", persistentVolumeClaim: { claimName: "claim" } }],
  });
  await fixture.pod("a", isPodReady);
  const stats = countStats();
  await expect
    .poll(() => valuesOf(fixture, "/metrics", "kubelet_volume_stats_capacity_bytes"), { timeout: 15_000 })
    .toHaveLength(1);
  expect(stats()).toBe(1);
});

onLinux.each([
  ["once, on its own file system", undefined],
  ["by its plugin, if that knows its size", { capacityBytes: 100, usedBytes: 30 }],
])("a volume that two pods share is measured %s", async (_, usage) => {
  const nothing = async () => undefined;
  const paths = ["/dev", "/dev/."];
  const plugin: VolumePlugin = {
    kind: "csi",
    remove: nothing,
    open: async () => ({
      pods: async () => [],
      mount: async () => ({ path: paths.pop() ?? "/dev", ...(usage && { usage: () => usage }) }),
      unmount: nothing,
      [Symbol.asyncDispose]: nothing,
    }),
  };
  const runtime = new VirtualRuntime("one", systemClock(), { ignoresTerm: () => false, onRun: () => undefined });
  await using fixture = startAgent(runtime, { volumePlugins: [plugin] });
  for (const object of [
    {
      kind: "PersistentVolumeClaim",
      metadata: { name: "claim", namespace: "default", uid: "c" },
      spec: { volumeName: "pv" },
    },
    {
      kind: "PersistentVolume",
      metadata: { name: "pv" },
      spec: { claimRef: { uid: "c" }, csi: { driver: "d", volumeHandle: "h" } },
    },
  ])
    await fixture.put({ apiVersion: "v1", ...object });
  const node = { kind: "Node", name: "one" };
  await fixture.until(node, Boolean);
  const status = { volumesAttached: [{ name: "kubernetes.io/csi/d^h" }] };
  await updateObject(fixture.objects, node, (stored) => ({ ...stored?.value, status }));
  for (const name of ["a", "b"]) {
    await fixture.create(name, {
      containers: [{ name, command: ["run"] }],
      volumes: [{ name: "data", persistentVolumeClaim: { claimName: "claim" } }],
    });
    await fixture.pod(name, isPodReady);
  }
  const stats = countStats();
  const { blocks, bsize } = statfsSync("/dev");
  await expect
    .poll(() => valuesOf(fixture, "/metrics", "kubelet_volume_stats_capacity_bytes"), { timeout: 15_000 })
    .toEqual([usage?.capacityBytes ?? blocks * bsize]);
  expect(stats()).toBe(usage === undefined ? 1 : 0);
});

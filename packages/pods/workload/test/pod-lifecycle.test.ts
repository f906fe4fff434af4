import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { PodRuntime } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { exitFrame, FrameQueue, queuedStream } from "@revoada/utils/runtime";
import type { NodeAgentOptions } from "@revoada/workload/agent";
import { isPodReady, type PodSpec } from "@revoada/workload/objects";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { refOf } from "../src/helpers/objects.ts";
import type { Container } from "../src/types/container.ts";
import { AgentFixture } from "./support/agent-fixture.ts";
import { VirtualRuntime } from "./support/virtual-runtime.ts";

const container = (name: string, more: Partial<Container> = {}): Container => ({ name, command: ["serve"], ...more });
const check = { exec: { command: ["check"] }, periodSeconds: 1 };

/** Runs a pod in virtual time. Its programs ignore SIGTERM, and its commands exit as `commands.exit` says. */
async function run(spec: PodSpec, options: Partial<NodeAgentOptions> = {}) {
  const clock = virtualClock();
  const directory = mkdtempSync(join(tmpdir(), "revoada-lifecycle-"));
  const runtime = new VirtualRuntime("one", clock, { ignoresTerm: () => true, onRun: () => undefined });
  const commands = { exit: (): Parameters<typeof exitFrame>[0] => ({ code: 0 }), seen: [] as string[] };
  runtime.exec = (async (_pod: string, _name: string, { command }: { command: string[] }) => {
    const queue = new FrameQueue();
    commands.seen.push(command.join(" "));
    void queue.push(exitFrame(commands.exit()));
    return queuedStream({ queue, send: async () => undefined, close: async () => undefined });
  }) as never;
  const start = vi.spyOn(runtime, "start");
  const stop = vi.spyOn(runtime, "stop");
  const fixture = new AgentFixture(directory, [runtime], { clock, ...options });
  onTestFinished(async () => {
    await Promise.all([fixture[Symbol.asyncDispose](), clock.advanceAsync(1_000)]);
    rmSync(directory, { recursive: true });
  });
  await fixture.create("web", spec);
  // The agent reads its directory first, which takes real time.
  while (start.mock.calls.length === 0) await clock.advanceAsync(1);
  const after = async (ms: number) => clock.advanceAsync(ms).then(() => fixture.pod("web", () => true));
  return {
    runtime,
    commands,
    fixture,
    after,
    started: () => start.mock.calls.map(([, { name }]) => name),
    stopped: () => stop.mock.calls.map(([, name, { graceMs }]) => `${name} ${graceMs}`),
    async remove() {
      const pod = await after(500);
      await fixture.put({ ...pod, metadata: { ...pod.metadata, deletionTimestamp: "2026-01-01T00:00:00Z" } });
    },
  };
}

test.each([
  [
    "refuses",
    () => {
      throw new Error("no runtime");
    },
  ],
  ["loses", () => ({ error: "no runtime" })],
])("while the runtime %s the commands of probes, the container keeps running and stays ready", async (_, exit) => {
  const pod = await run({ containers: [container("a", { livenessProbe: check, readinessProbe: check })] });
  await pod.after(500);
  pod.commands.exit = exit;
  expect([isPodReady(await pod.after(10_000)), pod.stopped()]).toEqual([true, []]);
  expect((await pod.fixture.event("Unhealthy", "web")).message).toContain("probe errored: no runtime");
});

test("a container that failed its liveness probe turns unready during its grace period", async () => {
  const pod = await run({
    containers: [container("a", { livenessProbe: check, readinessProbe: { ...check, failureThreshold: 5 } })],
  });
  expect(isPodReady(await pod.after(500))).toBe(true);
  pod.commands.exit = () => ({ code: 1 });
  expect([isPodReady(await pod.after(10_000)), pod.stopped()]).toEqual([false, ["a 30000"]]);
});

test("variables are expanded in the command of a probe, but not in that of a hook", async () => {
  const action = { exec: { command: ["ping", "$(USER)", "$(hostname)"] } };
  const env = [{ name: "USER", value: "app" }];
  const pod = await run({
    containers: [container("a", { env, readinessProbe: action, lifecycle: { postStart: action } })],
  });
  await pod.after(500);
  expect(pod.commands.seen).toEqual(["ping $(USER) $(hostname)", "ping app $(hostname)"]);
});

test("a postStart hook delays the containers after its own", async () => {
  const proxy = container("proxy", { lifecycle: { postStart: { sleep: { seconds: 5 } } } });
  const pod = await run({ containers: [container("first"), proxy, container("app")] });
  await pod.after(4_000);
  expect(pod.started()).toEqual(["first", "proxy"]);
  expect(isPodReady(await pod.after(2_000))).toBe(true);
});

test("a preStop hook that takes the whole grace period leaves two seconds for the stop signal", async () => {
  const pod = await run({ containers: [container("a", { lifecycle: { preStop: { sleep: { seconds: 30 } } } })] });
  await pod.remove();
  await pod.after(31_000);
  expect(pod.stopped()).toEqual(["a 2000"]);
});

test("a sidecar runs its preStop hook at once, and gets its signal after the other containers", async () => {
  const sidecar = container("proxy", {
    restartPolicy: "Always",
    lifecycle: { preStop: { exec: { command: ["drain"] } } },
  });
  const pod = await run({ initContainers: [sidecar], containers: [container("a")] });
  await pod.remove();
  await pod.after(1_000);
  expect([pod.commands.seen, pod.stopped()]).toEqual([["drain"], ["a 30000"]]);
  await pod.after(30_000);
  expect(pod.stopped()).toEqual(["a 30000", "proxy 2000"]);
});

test("if a container restarts during its preStop hook, the new run is not stopped", async () => {
  const lifecycle = { preStop: { sleep: { seconds: 10 } } };
  const pod = await run({ containers: [container("a", { livenessProbe: check, lifecycle })] });
  pod.commands.exit = () => ({ code: 1 });
  await pod.after(5_000);
  pod.commands.exit = () => ({ code: 0 });
  pod.runtime.kill();
  await pod.after(15_000);
  expect([pod.started(), pod.stopped()]).toEqual([["a", "a"], []]);
});

test("a pod past its deadline has that reason as soon as it has a final phase", async () => {
  const initContainers = [container("proxy", { restartPolicy: "Always" })];
  const pod = await run({
    activeDeadlineSeconds: 5,
    restartPolicy: "Never",
    initContainers,
    containers: [container("a")],
  });
  expect((await pod.after(10_000)).status?.phase).toBe("Running");
  void pod.runtime.stop("web-1", "a", { graceMs: 0 });
  expect((await pod.after(1_000)).status).toMatchObject({ phase: "Failed", reason: "DeadlineExceeded" });
});

test("a shutdown runs hooks, stops sidecars last, and neither restarts nor finishes a pod", async () => {
  const pod = await run({
    restartPolicy: "OnFailure",
    initContainers: [container("proxy", { restartPolicy: "Always" })],
    containers: [container("a", { lifecycle: { preStop: { exec: { command: ["flush"] } } } })],
  });
  expect(isPodReady(await pod.after(500))).toBe(true);
  const stopped = pod.fixture.agent.prepareShutdown({ graceMs: 5_000 });
  await pod.fixture.create("late", { containers: [container("late")] });
  expect([isPodReady(await pod.after(100)), pod.commands.seen, pod.stopped()]).toEqual([false, ["flush"], ["a 5000"]]);
  const { status } = await pod.after(20_000);
  await stopped;
  expect([pod.started(), pod.stopped()]).toEqual([
    ["proxy", "a"],
    ["a 5000", "proxy 2000"],
  ]);
  expect(status?.containerStatuses?.[0]?.state).toHaveProperty("running");
});

describe("a shutdown", () => {
  const flushing = container("a", { lifecycle: { preStop: { exec: { command: ["flush"] } } } });
  const whole = { graceMs: Infinity };

  test("waits for a long grace period, and stops critical pods afterwards", async () => {
    const pod = await run({ terminationGracePeriodSeconds: 600, containers: [flushing] });
    await pod.fixture.create("driver", { priority: 2_000_001_000, containers: [container("driver")] });
    while (pod.started().length < 2) await pod.after(100);
    void pod.fixture.agent.prepareShutdown(whole);
    await pod.after(599_000);
    expect(pod.stopped()).toEqual(["a 600000"]);
    await pod.after(2_000);
    expect(pod.stopped()).toEqual(["a 600000", "driver 30000"]);
  });

  test("sends no signal into the hook of a pod that is being deleted", async () => {
    const pod = await run({ containers: [container("a", { lifecycle: { preStop: { sleep: { seconds: 10 } } } })] });
    await pod.remove();
    await pod.after(1_000);
    void pod.fixture.agent.prepareShutdown(whole);
    await pod.after(15_000);
    expect(pod.stopped()).toEqual(["a 20000"]);
  });

  test("runs a hook once if its pod is deleted meanwhile", async () => {
    const pod = await run({ containers: [flushing] });
    void pod.fixture.agent.prepareShutdown(whole);
    await pod.remove();
    await pod.after(1_000);
    expect(pod.commands.seen).toEqual(["flush"]);
  });

  test.for([
    { replica: "answers", hooks: ["flush"] },
    { replica: "is out of reach", hooks: [] },
  ])("stops the programs of a daemon that started without a quorum, if a replica $replica", async ({ hooks }) => {
    const pod = await run({ terminationGracePeriodSeconds: 90, containers: [flushing] });
    const { objects } = pod.fixture;
    await pod.after(500);
    vi.spyOn(objects, "list").mockRejectedValue(new Error("no quorum"));
    await pod.fixture.restart();
    const get = objects.get.bind(objects);
    vi.spyOn(objects, "get").mockImplementation((ref, options) =>
      options?.consistency === "stale" && hooks.length === 0 ? Promise.reject(new Error("no replica")) : get(ref),
    );
    void pod.fixture.agent.prepareShutdown(whole);
    await pod.after(5_000);
    expect(pod.commands.seen).toEqual(hooks);
    expect(pod.stopped()).toEqual(["a 90000"]);
  });
});

test("a new image starts at once, however long the back-off has grown", async () => {
  const { runtime, fixture, after, started } = await run({
    runtimeClassName: "process",
    containers: [container("main", { image: "one" })],
  });
  for (let runs = 0; runs < 8; runs += 1) await after(10_000).then(() => runtime.kill());
  const pod = await after(1);
  const runs = started().length;
  expect(pod.status?.containerStatuses?.[0]?.state?.waiting?.reason).toBe("CrashLoopBackOff");
  await fixture.put({ ...pod, spec: { ...pod.spec, containers: [container("main", { image: "two" })] } } as never);
  await after(10);
  runtime.kill();
  await after(10);
  expect(started()).toHaveLength(runs + 2);
});

test("a pod is rejected if another keeps its host port, and not if that one is being deleted", async () => {
  const spec = { containers: [container("main", { ports: [{ containerPort: 80, hostPort: 8080 }] })] };
  const { fixture, after, remove } = await run(spec);
  await fixture.create("later", spec);
  await after(5_000);
  expect((await fixture.pod("later", () => true)).status).toMatchObject({ phase: "Failed", reason: "NodePorts" });
  expect((await fixture.event("NodePorts", "later")).source?.component).toBe("kubelet");
  await remove();
  await fixture.create("successor", spec);
  await after(5_000);
  expect((await fixture.pod("successor", () => true)).status?.phase).toBe("Running");
});

test("the status and its conditions name the generation that they describe", async () => {
  const { fixture, after } = await run({ containers: [container("main")] });
  const pod = await after(10);
  await fixture.put({ ...pod, metadata: { ...pod.metadata, generation: 7 } });
  const { status } = await after(10);
  expect([status, ...(status?.conditions ?? [])].map((one) => one?.observedGeneration)).toEqual(Array(6).fill(7));
});

test("an init container that waits for a volume is initializing", async () => {
  const { fixture, after } = await run({ containers: [container("main")] });
  const volumes = [{ name: "late", configMap: { name: "not-yet" } }];
  await fixture.create("waiting", { initContainers: [container("first")], containers: [container("main")], volumes });
  await after(100);
  const { status } = await fixture.pod("waiting", () => true);
  expect(status?.initContainerStatuses?.[0]?.state?.waiting).toMatchObject({
    reason: "PodInitializing",
    message: expect.stringContaining("not-yet"),
  });
});

test("under memory pressure pods above their request are evicted by priority, until the shortage ends", async () => {
  const mebibyte = 2 ** 20;
  const reports = [] as string[];
  let availableBytes = 500 * mebibyte;
  const memory = {
    reserveBytes: 100 * mebibyte,
    availableBytes: () => availableBytes,
    onPressure: (text: string) => reports.push(text),
  };
  const { runtime, fixture, after } = await run(
    { containers: [container("main", { resources: { requests: { memory: "1Gi" } } })] },
    { memory },
  );
  const sizes = { web: 900, critical: 900, important: 800, batch: 200, small: 10 };
  for (const [name, priority] of Object.entries({ critical: 2e9, important: 10, batch: 0, small: -1 }))
    await fixture.create(name, { priority, containers: [container("main")] });
  await after(100);
  const pods = fixture.agent.pods().map(({ metadata }) => ({ ...metadata, name: metadata.name as keyof typeof sizes }));
  runtime.statistics = async () =>
    pods.map(({ uid, name }) => ({ pod: uid, memoryBytes: sizes[name] * mebibyte })) as never;
  availableBytes = 50 * mebibyte;
  runtime.onExit(() => (availableBytes += 30 * mebibyte));
  const evicted = async () =>
    fixture.agent.pods().flatMap(({ metadata, status }) => (status?.reason === "Evicted" ? metadata.name : []));
  await after(2_500);
  expect(await evicted()).toEqual(["batch"]);
  await after(40_000);
  expect(await evicted()).toEqual(["important", "batch"]);
  expect(reports).toEqual(["the node has less than 100Mi of memory available", ""]);
  expect((await fixture.pod("batch", () => true)).status?.message).toContain("used 200Mi with a request of 0Ki");
});

test("a shortage of memory that is older than the agent evicts only once half of the rest is gone", async () => {
  let availableBytes = 50 * 2 ** 20;
  const memory = { reserveBytes: 100 * 2 ** 20, availableBytes: () => availableBytes };
  const { runtime, fixture, after } = await run({ containers: [container("main")] }, { memory });
  const uid = fixture.agent.pods()[0]?.metadata.uid;
  runtime.statistics = async () => [{ pod: uid, memoryBytes: 2 ** 30 }] as never;
  await after(10_000);
  expect(fixture.agent.pods()[0]?.status?.phase).toBe("Running");
  availableBytes = 24 * 2 ** 20;
  await after(10_000);
  expect(fixture.agent.pods()[0]?.status?.reason).toBe("Evicted");
});

describe("a resize", () => {
  const sized = (cpu: string | number, memory = "100Mi", more = {}) => ({
    containers: [container("main", { resources: { requests: { cpu, memory }, limits: { memory } }, ...more })],
  });

  /** A pod of one CPU on a node with four. */
  async function resizable(more = {}) {
    const pod = await run(sized(1, "100Mi", more), { capacity: { cpu: "4" } });
    const resize = vi.fn<NonNullable<PodRuntime["resize"]>>(async () => undefined);
    Object.assign(pod.runtime, { resize });
    async function state(ms: number) {
      const { status } = await pod.after(ms);
      const conditions = (status?.conditions ?? []).filter(({ type }) => type.startsWith("PodResize"));
      const [{ resources, restartCount } = {} as never] = status?.containerStatuses ?? [];
      return [resources?.requests?.["cpu"], restartCount, ...conditions.map(({ reason, type }) => reason ?? type)];
    }
    async function set(cpu: string | number, memory?: string) {
      const stored = await pod.after(10);
      await pod.fixture.put({ ...stored, spec: { ...stored.spec, ...sized(cpu, memory, more) } } as never);
      return state(10);
    }
    return { ...pod, resize, state, set };
  }

  test("reaches the running container once, also across a restart of the agent", async () => {
    const { set, resize, fixture, state } = await resizable();
    expect(await set(0.7, "200Mi")).toEqual([0.7, 0]);
    await Promise.all([fixture.restart(), state(1_000)]);
    await set("700m", "200Mi");
    expect(resize.mock.calls.map(([, , { limits }]) => limits)).toEqual([
      { cpuRequestMillis: 700, memoryBytes: 200 * 2 ** 20 },
    ]);
  });

  test("waits for room, or is infeasible, and a restart keeps the old size", async () => {
    const { set, fixture, state, runtime } = await resizable();
    const other = await fixture.create("other", sized(2));
    expect(await set(5)).toEqual([1, 0, "Infeasible"]);
    runtime.kill();
    expect(await set(3)).toEqual([1, 1, "Deferred"]);
    await fixture.objects.write({ writes: [{ type: "delete", ref: refOf(other) }] });
    await vi.waitUntil(async () => (await state(1_000)).length === 2, { interval: 1 });
    expect(await state(10)).toEqual([3, 1]);
  });

  test("restarts a container whose policy says so, for that resource only", async () => {
    const { set, state } = await resizable({
      resizePolicy: [{ resourceName: "memory", restartPolicy: "RestartContainer" }],
    });
    expect(await set(2)).toEqual([2, 0]);
    expect(await set(3, "200Mi")).toEqual([2, 0, "PodResizeInProgress"]);
    expect(await state(60_000)).toEqual([3, 1]);
  });

  test("does not lower a memory limit below what the container uses", async () => {
    const { set, state, runtime } = await resizable();
    const usage = { pod: "web-1", program: "main", memoryBytes: 60 * 2 ** 20 };
    runtime.statistics = async () => [usage] as never;
    expect(await set(2, "50Mi")).toEqual([1, 0, "Error"]);
    usage.memoryBytes /= 2;
    expect(await state(3_000)).toEqual([2, 0]);
  });
});

test.each([
  [{}, 1000],
  [{ requests: { cpu: 1 } }, 999],
  [{ requests: { memory: "1Gi" } }, 750],
  [{ requests: { memory: "4Gi" } }, 3],
  [{ limits: { cpu: 1, memory: "1Gi" } }, -997],
])("on a node with 4Gi, a container with %j has the OOM score %i", async (resources, score) => {
  const { runtime } = await run({ containers: [container("main", { resources })] }, { capacity: { memory: "4Gi" } });
  expect(vi.mocked(runtime).start.mock.calls[0]?.[1].limits.oomScoreAdjust).toBe(score);
});

test("a container runtime gets the handler of a RuntimeClass, image volumes and the target of a debug container", async () => {
  const { runtime, fixture, after } = await run({ containers: [container("main")] });
  Object.assign(runtime.manifest, { name: "cri", images: true, imageMounts: true });
  const prepare = vi.spyOn(runtime, "prepare");
  await fixture.create("boxed", {
    runtimeClassName: "sandboxed",
    containers: [
      container("main", { image: "app", volumeMounts: [{ name: "model", mountPath: "/model", subPath: "v2" }] }),
    ],
    ephemeralContainers: [{ name: "debug", image: "tools", targetContainerName: "main" }],
    volumes: [{ name: "model", image: { reference: "model:1" } }],
  });
  await after(10);
  expect((await fixture.event("FailedCreatePodSandBox", "boxed")).message).toBe('RuntimeClass "sandboxed" not found');
  await fixture.put({
    apiVersion: "node.k8s.io/v1",
    kind: "RuntimeClass",
    metadata: { name: "sandboxed" },
    handler: "runsc",
  } as never);
  await after(3_000);
  expect(prepare.mock.calls[0]?.[0].handler).toBe("runsc");
  expect(
    vi
      .mocked(runtime)
      .start.mock.calls.slice(1)
      .map(([, spec]) => spec),
  ).toMatchObject([
    { target: "main" },
    { imageMounts: [{ image: "model:1", pullPolicy: "IfNotPresent", path: "/model", subPath: "v2" }] },
  ]);
});

test("init containers run again in a new sandbox, and not when only a container restarts", async () => {
  const initContainers = [container("proxy", { restartPolicy: "Always" }), container("setup")];
  const { runtime, started, after } = await run({ initContainers, containers: [container("main")] });
  const network = { address: "10.0.0.2", ports: [], attempt: 0 };
  runtime.prepare = async () => ({ ...network });
  const finish = async (program: string) => {
    await after(20_000);
    runtime.finish("web-1", program);
    await after(20_000);
  };
  await finish("setup");
  await finish("main");
  network.attempt += 1;
  runtime.kill();
  await finish("setup");
  expect(started()).toEqual(["proxy", "setup", "main", "main", "proxy", "setup", "main"]);
});

test("a running init container is incomplete, unless it is a sidecar", async () => {
  const initContainers = [container("proxy", { restartPolicy: "Always" }), container("first"), container("second")];
  const { status } = await (await run({ initContainers, containers: [container("main")] })).after(100);
  const initialized = status?.conditions?.find(({ type }) => type === "Initialized");
  expect(initialized?.message).toBe("containers with incomplete status: [first second]");
});

import { createServer } from "node:net";
import type { ProcessRuntime } from "@revoada/workload/agent";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { reachedPort } from "../src/contract/pod-marks.ts";
import type { Container } from "../src/types/container.ts";
import { AgentFixture } from "./support/agent-fixture.ts";
import { processesWith, SharedRuntime } from "./support/process-fixture.ts";

const shared = new SharedRuntime({ logs: { fileBytes: 100_000, files: 3 } });
let runtime: ProcessRuntime;
let fixture: AgentFixture;
let steady: Pod;

beforeAll(async () => {
  runtime = (await shared.fixture()).runtime;
  fixture = new AgentFixture(shared.directory, [runtime]);
  const readinessProbe = { exec: { command: ["true"] }, periodSeconds: 1, failureThreshold: 1 };
  await fixture.create("steady", { containers: [script("web", sleep, { readinessProbe })] });
  steady = await fixture.pod("steady", isPodReady);
});
// No bad pod may disturb this one.
afterEach(async () => {
  const now = await fixture.pod("steady", isPodReady);
  expect(now.status?.containerStatuses).toEqual(steady.status?.containerStatuses);
});
afterAll(async () => {
  await fixture[Symbol.asyncDispose]();
  await shared[Symbol.asyncDispose]();
});

function script(name: string, text: string, more: Partial<Container> = {}): Container {
  return { name, command: ["sh", "-c", text], ...more };
}

async function remove(name: string, graceSeconds: number): Promise<void> {
  const pod = await fixture.pod(name, () => true);
  const deletionTimestamp = "2026-01-01T00:00:00Z";
  await fixture.put({
    ...pod,
    metadata: { ...pod.metadata, deletionTimestamp, deletionGracePeriodSeconds: graceSeconds },
  });
  await fixture.until({ kind: "Pod", namespace: "default", name }, (object) => object === undefined);
}

const sleep = "exec sleep 3600";
const isFinished = ({ status }: Pod): boolean => status?.phase === "Succeeded" || status?.phase === "Failed";
const waitingOf = ({ status }: Pod): { readonly reason?: string; readonly message?: string } | undefined =>
  status?.containerStatuses?.[0]?.state?.waiting;

describe("a pod that cannot start says why", () => {
  test("with only an image: what to install", async () => {
    await fixture.create("image", { containers: [{ name: "web", image: "nginx" }] });
    expect((await fixture.event("FailedCreatePodSandBox", "image")).message).toContain("install containerd");
    const pod = await fixture.pod("image", (one) => waitingOf(one)?.message !== undefined);
    expect(waitingOf(pod)?.message).toContain("install containerd");
  });

  test("without image and command: that it has no command", async () => {
    await fixture.create("nothing", { containers: [{ name: "web" }] });
    expect((await fixture.event("Failed", "nothing")).message).toContain("it has no command");
  });

  test("with a command that is not installed: its name", async () => {
    await fixture.create("missing", {
      restartPolicy: "Never",
      containers: [{ name: "web", command: ["no-such-command"] }],
    });
    const { status } = await fixture.pod("missing", isFinished);
    expect(status?.containerStatuses?.[0]?.state?.terminated).toMatchObject({
      exitCode: 128,
      reason: "StartError",
      message: 'exec: "no-such-command": executable file not found in $PATH',
    });
  });

  test("with a host port in use: the port, until it is free", async () => {
    const server = createServer();
    const port = await new Promise<number>((resolve) => {
      server.listen(0, () => resolve((server.address() as { port: number }).port));
    });
    await fixture.create("port", {
      containers: [script("web", sleep, { ports: [{ containerPort: 80, hostPort: port }] })],
    });
    expect((await fixture.event("HostPortConflict", "port")).message).toContain(`TCP port ${port}`);
    await new Promise((resolve) => server.close(resolve));
    expect(reachedPort(await fixture.pod("port", isPodReady), 80)).toBe(port);
  });

  test.each([
    [
      "path",
      { hostPath: { path: "/revoada-no-such-path", type: "Directory" } },
      "hostPath type check failed: /revoada-no-such-path does not exist",
    ],
    ["claim", { persistentVolumeClaim: { claimName: "disk" } }, 'persistentvolumeclaim "disk" not found'],
    ["config", { configMap: { name: "settings" } }, 'configmap "settings" not found'],
    [
      "kind",
      { nfs: { server: "files", path: "/" } },
      "volumes of the kind nfs are not supported: this node has no plugin for them",
    ],
  ])("with a volume whose %s is not there: which one", async (what, source, problem) => {
    await fixture.create(`volume-${what}`, {
      volumes: [{ name: "data", ...source }],
      containers: [script("web", sleep, { volumeMounts: [{ name: "data", mountPath: "/data" }] })],
    });
    const { message } = await fixture.event("FailedMount", `volume-${what}`);
    expect(message).toBe(`MountVolume.SetUp failed for volume "data" : ${problem}`);
    const pod = await fixture.pod(`volume-${what}`, (one) => waitingOf(one)?.message !== undefined);
    expect(waitingOf(pod)).toEqual({ reason: "ContainerCreating", message });
  });
});

describe("a program that misbehaves is contained, and its pod says how it ended", () => {
  test("one that exits at once enters CrashLoopBackOff", async () => {
    await fixture.create("crash", { containers: [script("web", "exit 1")] });
    await fixture.event("BackOff", "crash");
    const { status } = await fixture.pod("crash", (pod) => waitingOf(pod)?.reason === "CrashLoopBackOff");
    expect(status?.containerStatuses?.[0]?.lastState?.terminated).toMatchObject({ exitCode: 1, reason: "Error" });
    await remove("crash", 0);
  });

  test("one that ignores SIGTERM is killed after its grace period", async () => {
    await fixture.create("stubborn", {
      containers: [
        script("web", "trap '' TERM; : > $TMP/on; while :; do sleep 0.05; done", {
          env: [{ name: "TMP", value: "/revoada-tmp" }],
          readinessProbe: { exec: { command: ["test", "-e", "/revoada-tmp/on"] } },
          volumeMounts: [{ name: "tmp", mountPath: "/revoada-tmp" }],
        }),
      ],
      volumes: [{ name: "tmp", emptyDir: {} }],
    });
    await fixture.pod("stubborn", isPodReady);
    await remove("stubborn", 1);
    const { message } = await fixture.event("ExceededGracePeriod", "stubborn");
    expect(message).toBe("Container web did not exit within 1s of SIGTERM and was killed");
  });

  test("one that forks, leaves its session and ends takes its children with it", async () => {
    await fixture.create("daemon", {
      restartPolicy: "Never",
      containers: [script("web", "setsid sleep 3612.5 & setsid sleep 3612.5 &")],
    });
    const { status } = await fixture.pod("daemon", isFinished);
    expect(processesWith("3612.5")).toBe(0);
    expect(status?.containerStatuses?.[0]?.state?.terminated).toMatchObject({
      exitCode: 0,
      message: expect.stringMatching(/^processes that it left running were killed: \d$/) as string,
    });
    expect((await fixture.event("ProcessesLeftBehind", "daemon")).message).toContain("run it in the foreground");
  });

  test("one that exceeds the log limit gets a LogsDropped event", async () => {
    await fixture.create("chatty", { containers: [script("web", "yes 'one more line'")] });
    expect((await fixture.event("LogsDropped", "chatty")).message).toContain("the oldest lines are deleted");
    await remove("chatty", 0);
  });

  test("one that exceeds its memory limit is OOMKilled", async (context) => {
    context.skip(!runtime.manifest.memoryLimits, "this machine enforces no memory limits");
    const hungry = script("web", "x=0123456789abcdef; while :; do x=$x$x; done", {
      resources: { limits: { memory: "32Mi" } },
    });
    await fixture.create("hungry", { restartPolicy: "Never", containers: [hungry] });
    const { status } = await fixture.pod("hungry", isFinished);
    expect(status?.containerStatuses?.[0]?.state?.terminated).toMatchObject({
      reason: "OOMKilled",
      exitCode: 137,
      message: "the program needed more than its memory limit of 32Mi",
    });
  });
});

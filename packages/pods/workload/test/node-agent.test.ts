import type { ProcessRuntime } from "@revoada/workload/agent";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { afterAll, afterEach, beforeEach, describe, expect, test } from "vitest";
import type { RunLogOptions } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { portsAnnotation, reachedPort } from "../src/contract/pod-marks.ts";
import { conditionOf } from "../src/helpers/conditions.ts";
import type { Container } from "../src/types/container.ts";
import { VirtualRuntime } from "./support/virtual-runtime.ts";
import { AgentFixture } from "./support/agent-fixture.ts";
import { processesWith, nodeForPods, SharedRuntime } from "./support/process-fixture.ts";

const shared = new SharedRuntime();
afterAll(() => shared[Symbol.asyncDispose]());

let runtime: ProcessRuntime;
let fixture: AgentFixture;
beforeEach(async () => {
  runtime = (await shared.fixture()).runtime;
  fixture = new AgentFixture(shared.directory, [runtime]);
});
afterEach(async () => {
  await fixture[Symbol.asyncDispose]();
  for (const { pod } of await runtime.pods()) await runtime.remove(pod.id);
});

function script(name: string, text: string, more: Partial<Container> = {}): Container {
  return { name, command: ["sh", "-c", text], ...more };
}

async function logOf(pod: Pod, container: string, options: RunLogOptions = {}): Promise<string> {
  let text = "";
  const read = runtime.logs(pod.metadata.uid ?? "", container, options, new AbortController().signal);
  for await (const { bytes } of read) text += Buffer.from(bytes).toString("utf8");
  return text;
}

/** Resolves once a program has written `text`. */
async function untilLogged({ metadata }: Pod, container: string, text: string): Promise<void> {
  let seen = "";
  const log = runtime.logs(metadata.uid ?? "", container, { follow: true }, new AbortController().signal);
  for await (const { bytes } of log) {
    seen += Buffer.from(bytes).toString("utf8");
    if (seen.includes(text)) return;
  }
  throw new Error(`the program ended without ${text}, after ${seen}`);
}

const sleep = "exec sleep 3600";
const restartsOf = ({ status }: Pod): number => status?.containerStatuses?.[0]?.restartCount ?? 0;
const isFinished = ({ status }: Pod): boolean => status?.phase === "Succeeded" || status?.phase === "Failed";

describe("a pod that is bound to the node", () => {
  test("runs, and its status tells where it is reached", async () => {
    await fixture.create("web", {
      containers: [script("web", sleep, { ports: [{ containerPort: 80, name: "http" }] })],
    });
    const pod = await fixture.pod("web", isPodReady);
    expect(pod.status).toMatchObject({
      phase: "Running",
      podIP: "127.0.0.1",
      containerStatuses: [{ ready: true, restartCount: 0 }],
    });
    expect(reachedPort(pod, 80)).toBeGreaterThanOrEqual(20_000);
    expect(pod.metadata.annotations).toHaveProperty([portsAnnotation]);
  });

  test("finishes when its programs exit and is not restarted", async () => {
    await fixture.create("job", { restartPolicy: "Never", containers: [script("a", "exit 0"), script("b", "exit 3")] });
    const { status } = await fixture.pod("job", isFinished);
    expect(status?.phase).toBe("Failed");
    expect(status?.containerStatuses?.map(({ state }) => state?.terminated?.reason)).toEqual(["Completed", "Error"]);
    expect(conditionOf(status?.conditions, "Ready")).toMatchObject({ status: "False", reason: "PodFailed" });
  });

  test.each(["Never", "Always"] as const)(
    "can take its termination message from its log (restart: %s)",
    async (restartPolicy) => {
      const failing = script("a", "seq 100; exit 1", { terminationMessagePolicy: "FallbackToLogsOnError" });
      await fixture.create("tail", { restartPolicy, containers: [failing] });
      const messageOf = ({ status }: Pod) =>
        status?.containerStatuses?.[0]?.[restartPolicy === "Never" ? "state" : "lastState"]?.terminated?.message;
      const pod = await fixture.pod("tail", (one) => isFinished(one) || messageOf(one) !== undefined);
      expect(messageOf(pod)).toBe(Array.from({ length: 80 }, (_, index) => `${index + 21}\n`).join(""));
    },
  );

  test("that keeps exiting backs off and reports it", async () => {
    await fixture.create("crash", { containers: [script("web", "exit 1")] });
    const { status } = await fixture.pod(
      "crash",
      (pod) => (pod.status?.containerStatuses?.[0]?.restartCount ?? 0) >= 2,
    );
    expect(status?.containerStatuses?.[0]?.lastState?.terminated).toMatchObject({ exitCode: 1, reason: "Error" });
    await fixture.pod(
      "crash",
      (pod) => pod.status?.containerStatuses?.[0]?.state?.waiting?.reason === "CrashLoopBackOff",
    );
    await fixture.event("BackOff", "crash");
  });

  test("runs its init containers one after the other, with a sidecar beside the rest", async () => {
    const volumes = [{ name: "shared", emptyDir: {} }];
    const volumeMounts = [{ name: "shared", mountPath: "/revoada-order" }];
    const log = "/revoada-order/log";
    await fixture.create("order", {
      restartPolicy: "Never",
      volumes,
      initContainers: [
        script("first", `echo first >> ${log}`, { volumeMounts }),
        script("beside", `echo beside >> ${log}; ${sleep}`, {
          volumeMounts,
          restartPolicy: "Always",
          startupProbe: { exec: { command: ["grep", "beside", log] }, periodSeconds: 1 },
        }),
        script("second", `echo second >> ${log}`, { volumeMounts }),
      ],
      containers: [script("main", `cat ${log}`, { volumeMounts })],
    });
    const pod = await fixture.pod("order", isFinished);
    expect(pod.status?.phase).toBe("Succeeded");
    expect(await logOf(pod, "main")).toBe("first\nbeside\nsecond\n");
    await fixture.pod("order", ({ status }) => status?.initContainerStatuses?.[1]?.state?.terminated !== undefined);
  });

  test("is stopped and removed within its grace period when it is deleted", async () => {
    const trap = "trap 'echo bye; exit 0' TERM; echo ready; while :; do sleep 0.02; done";
    const pod = await fixture.create("bye", { containers: [script("web", trap)] });
    const running = await fixture.pod("bye", isPodReady);
    await fixture.put({
      ...running,
      metadata: { ...running.metadata, deletionTimestamp: "2026-01-01T00:00:00Z", deletionGracePeriodSeconds: 30 },
    });
    await fixture.until({ kind: "Pod", namespace: "default", name: "bye" }, (object) => object === undefined);
    expect((await runtime.pods()).map((held) => held.pod.id)).not.toContain(pod.metadata.uid);
  });

  test("runs its preStop hook before it gets SIGTERM", async () => {
    const text = `cd /revoada-hook; [ ! -e said ] || ${sleep}
      trap 'rm on; cat said; exit 0' TERM; touch on; while :; do sleep 0.02; done`;
    const hooked = script("web", text, {
      volumeMounts: [{ name: "shared", mountPath: "/revoada-hook" }],
      lifecycle: { preStop: { exec: { command: ["sh", "-c", "echo goodbye > /revoada-hook/said"] } } },
      livenessProbe: {
        exec: { command: ["test", "!", "-e", "/revoada-hook/on"] },
        periodSeconds: 1,
        failureThreshold: 1,
      },
    });
    await fixture.create("hook", { volumes: [{ name: "shared", emptyDir: {} }], containers: [hooked] });
    const pod = await fixture.pod("hook", (one) => isPodReady(one) && restartsOf(one) === 1);
    expect(await logOf(pod, "web", { previous: true })).toBe("goodbye\n");
  });

  test("keeps the logs of the run before the current one", async () => {
    const text =
      "cd /revoada-count; echo x >> runs; n=$(wc -l < runs); echo run $n; [ $n = 1 ] || exec sleep 3600; exit 1";
    const volumeMounts = [{ name: "count", mountPath: "/revoada-count" }];
    const volumes = [{ name: "count", emptyDir: {} }];
    await fixture.create("again", { volumes, containers: [script("web", text, { volumeMounts })] });
    const pod = await fixture.pod("again", (one) => isPodReady(one) && restartsOf(one) === 1);
    await untilLogged(pod, "web", "run 2\n");
    expect(await logOf(pod, "web", { previous: true })).toBe("run 1\n");
  });

  test("is stopped when its object was deleted by force", async () => {
    await fixture.create("force", { containers: [script("web", "exec sleep 3602.5")] });
    await fixture.pod("force", isPodReady);
    const gone = new Promise<void>((resolve) => runtime.onExit((run) => run?.program === "web" && resolve()));
    await fixture.objects.write({
      writes: [{ type: "delete", ref: { kind: "Pod", namespace: "default", name: "force" } }],
    });
    await gone;
    expect(processesWith("3602.5")).toBe(0);
  });

  test("runs on while the agent restarts, and is still ready", async () => {
    await fixture.create("stay", {
      containers: [script("web", sleep, { readinessProbe: { exec: { command: ["true"] } } })],
    });
    const before = await fixture.pod("stay", isPodReady);
    await fixture.restart();
    await fixture.put({ ...before, metadata: { ...before.metadata, labels: { seen: "again" } } });
    await fixture.create("later", { containers: [script("web", sleep)] });
    await fixture.pod("later", isPodReady);
    const after = await fixture.pod("stay", isPodReady);
    expect(after.status?.containerStatuses).toEqual(before.status?.containerStatuses);
  });
});

test("an exit that precedes the answer to the start is not lost", async () => {
  class Hasty extends VirtualRuntime {
    override async start(...request: Parameters<VirtualRuntime["start"]>): ReturnType<VirtualRuntime["start"]> {
      const status = await super.start(...request);
      await this.stop(request[0], status.program, { graceMs: 0 });
      return status;
    }
  }
  const hasty = new Hasty("one", systemClock(), { ignoresTerm: () => false, onRun: () => undefined });
  await fixture.restart({ runtimes: [hasty] });
  await fixture.create("hasty", { restartPolicy: "Never", containers: [script("web", "exit 1")] });
  expect((await fixture.pod("hasty", isFinished)).status?.phase).toBe("Failed");
});

describe("configuration", () => {
  const config = (text: string): Parameters<AgentFixture["put"]>[0] =>
    ({
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: "app", namespace: "default" },
      data: { key: text },
    }) as never;

  test("a missing ConfigMap blocks the container until it is created", async () => {
    const env = [{ name: "KEY", valueFrom: { configMapKeyRef: { name: "app", key: "key" } } }];
    await fixture.create("config", { containers: [script("web", `echo "$KEY"; ${sleep}`, { env })] });
    const waiting = await fixture.pod(
      "config",
      ({ status }) => status?.containerStatuses?.[0]?.state?.waiting?.message !== undefined,
    );
    expect(waiting.status?.containerStatuses?.[0]?.state?.waiting).toEqual({
      reason: "CreateContainerConfigError",
      message: 'configmap "app" not found',
    });
    await fixture.put(config("value"));
    await untilLogged(await fixture.pod("config", isPodReady), "web", "value\n");
  });

  test("ConfigMap files are updated while the program runs", async () => {
    await fixture.put(config("old"));
    const text =
      "cat /etc/revoada-app/key; until grep -q new /etc/revoada-app/key; do sleep 0.02; done; cat /etc/revoada-app/key";
    await fixture.create("files", {
      restartPolicy: "Never",
      volumes: [{ name: "app", configMap: { name: "app" } }],
      containers: [script("web", text, { volumeMounts: [{ name: "app", mountPath: "/etc/revoada-app" }] })],
    });
    await untilLogged(await fixture.pod("files", isPodReady), "web", "old");
    await fixture.put(config("new"));
    const pod = await fixture.pod("files", isFinished);
    expect(await logOf(pod, "web")).toBe("oldnew");
  });
});

describe("health", () => {
  test("a container whose liveness probe fails is restarted", async () => {
    const livenessProbe = { exec: { command: ["false"] }, periodSeconds: 1, failureThreshold: 1 };
    await fixture.create("live", { containers: [script("web", sleep, { livenessProbe })] });
    await fixture.pod("live", ({ status }) => (status?.containerStatuses?.[0]?.restartCount ?? 0) > 0);
    await fixture.event("Unhealthy", "live");
  });

  test("a pod is ready once it answers over HTTP on the port that it was given", async () => {
    const server = `require("node:http").createServer((_, answer) => answer.end("ok")).listen(process.env.PORT)`;
    await fixture.create("http", {
      containers: [
        {
          name: "web",
          command: [nodeForPods(), "-e", server],
          ports: [{ containerPort: 8080, name: "http" }],
          readinessProbe: { httpGet: { port: "http", path: "/" } },
        },
      ],
    });
    const pod = await fixture.pod("http", isPodReady);
    const answer = await fetch(`http://127.0.0.1:${reachedPort(pod, 8080)}/`);
    expect(await answer.text()).toBe("ok");
  });
});

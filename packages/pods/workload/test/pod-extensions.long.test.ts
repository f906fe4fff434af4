import { once } from "node:events";
import { createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import type { AgentCall } from "@revoada/fabric";
import type { ProcessRuntime } from "@revoada/workload/agent";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { processAnnotation, workerAnnotation } from "../src/contract/pod-marks.ts";
import type { FaceWorkerModule } from "../src/faces/worker.ts";
import { refOf } from "../src/helpers/objects.ts";
import { isPodFinished } from "../src/helpers/pods.ts";
import { AgentFixture } from "./support/agent-fixture.ts";
import { isRoot, processesWith, SharedRuntime } from "./support/process-fixture.ts";

const shared = new SharedRuntime();
const terminated: string[] = [];
let runtime: ProcessRuntime;
let fixture: AgentFixture;

/** Runs a program that exits at once, then one that stays. Calls name a signal. */
const face: FaceWorkerModule = {
  podWorker(context) {
    const start = (script: string) => void context.start({ name: "main", command: ["sh", "-c", script] });
    if (context.runs().size === 0) start("echo first");
    return {
      update: () => undefined,
      onRun: ({ run }) => (run === 0 ? start("exec sleep 3641") : undefined),
      terminate: async () => void terminated.push(context.pod().metadata.name),
      annotations: () => ({ signal: context.runs().get("main")?.signal ?? "" }),
      async *call(request) {
        await context.runtime.signal(context.uid, "main", request);
        yield { channel: "stdout", bytes: Buffer.from("sent") };
      },
    };
  },
};

/** Knows from its own files that nothing is to be started now. */
const idleFace: FaceWorkerModule = {
  podWorker: () => ({
    update: () => undefined,
    onRun: () => undefined,
    terminate: async () => undefined,
    annotations: () => ({ reported: "yes" }),
  }),
};
const faces: Record<string, FaceWorkerModule> = { test: face, idle: idleFace };

beforeAll(async () => {
  runtime = (await shared.fixture()).runtime;
  const loadWorker = async (name: string) => faces[name] ?? Promise.reject(new Error(`no face ${name}`));
  fixture = new AgentFixture(shared.directory, [runtime], { loadWorker });
});
afterAll(async () => {
  await fixture[Symbol.asyncDispose]();
  await shared[Symbol.asyncDispose]();
});

const named = (name: string) => ({ namespace: "default", name });
const shell = (script: string) => ({ name: "main", command: ["sh", "-c", script] });
const isSecondRun = (pod: Pod) => isPodReady(pod) && pod.status?.containerStatuses?.[0]?.restartCount === 1;

async function call(request: AgentCall): Promise<string> {
  await using stream = await fixture.agent.open(request);
  let text = "";
  for await (const { bytes } of stream.receive()) text += Buffer.from(bytes).toString();
  return text;
}

describe("a face worker", () => {
  const create = (name: string, worker = "test") =>
    fixture.create(name, { containers: [{ name: "main" }] }, { annotations: { [workerAnnotation]: worker } });

  test("sees exits, answers calls and writes annotations", async () => {
    await create("called");
    await fixture.pod("called", isSecondRun);
    const pod = named("called");
    await expect(call({ verb: "worker", pod, request: "SIGNOPE" })).rejects.toThrow('unknown signal "SIGNOPE"');
    expect(await call({ verb: "worker", pod, request: "SIGUSR2" })).toBe("sent");
    await fixture.pod("called", ({ metadata }) => metadata.annotations?.["signal"] === "SIGUSR2");
    expect(await call({ verb: "logs", pod, container: "main", allRuns: true })).toBe("first\n");
  });

  test("is asked to stop a pod deleted during a restart, and its leftovers are killed", async () => {
    await create("deleted");
    const pod = await fixture.pod("deleted", isSecondRun);
    await fixture.restart();
    await fixture.put({ ...pod, metadata: { ...pod.metadata, deletionTimestamp: "2026-01-01T00:00:00Z" } });
    await fixture.until(refOf(pod), (object) => object === undefined);
    expect(terminated).toEqual(["deleted"]);
    expect(processesWith("sleep\u00003641")).toBe(0);
  });

  const exit = { exitCode: 0, reason: "Completed", startedAt: "2026-01-01T00:00:00Z" };
  const unknown = { exitCode: 137, reason: "ContainerStatusUnknown" };

  test.for([
    ["finished", "Succeeded", { terminated: exit }, exit],
    ["prestarted", "Running", { terminated: exit }, exit],
    ["interrupted", "Running", { running: { startedAt: exit.startedAt } }, unknown],
  ] as const)("keeps the run of a %s pod that the runtime has forgotten, as after a reboot", async (row) => {
    const [name, phase, state, expected] = row;
    const containerID = `process://${name}/main/2`;
    const main = { name: "main", image: "", imageID: "", ready: false, restartCount: 2, containerID };
    const stored = "terminated" in state ? { terminated: { ...state.terminated, containerID } } : state;
    await fixture.put({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { ...named(name), uid: name, annotations: { [workerAnnotation]: "idle" } },
      spec: { nodeName: "one", restartPolicy: "Never", containers: [{ name: "main" }] },
      status: { phase, containerStatuses: [{ ...main, state: stored }] },
    } as Pod);
    const pod = await fixture.pod(name, ({ metadata }) => metadata.annotations?.["reported"] === "yes");
    expect(pod.status).toMatchObject({ phase, containerStatuses: [{ ...main, state: { terminated: expected } }] });
  });

  test("that cannot be loaded is reported on the pod", async () => {
    await create("unknown", "other");
    expect((await fixture.event("FailedCreatePodSandBox", "unknown")).message).toBe("no face other");
  });
});

describe("process options", () => {
  const create = (name: string, options: string, script = "true") =>
    fixture.create(
      name,
      { restartPolicy: "Never", containers: [shell(script)] },
      { annotations: { [processAnnotation]: options } },
    );

  async function stdoutOf(name: string, options: object, script: string): Promise<string> {
    await create(name, JSON.stringify(options), script);
    await fixture.pod(name, isPodFinished);
    return call({ verb: "logs", pod: named(name), container: "main", stream: "stdout" });
  }

  test("set the umask and merge the output streams", async () => {
    expect(await stdoutOf("umask", { umask: 0o027, mergeStderr: true }, "umask >&2")).toBe("0027\n");
  });

  test.skipIf(!isRoot)("select the user and the group", async () => {
    expect(await stdoutOf("user", { user: "nobody", group: "4321" }, "id -un; id -g")).toBe("nobody\n4321\n");
  });

  test.for([
    ["missing-user", '{"user":"no-such-user"}', 'user "no-such-user" does not exist'],
    ["wrong-type", '{"umask":"022"}', "umask must be an integer from 0 to 511"],
    ["unknown-field", '{"usr":"x"}', 'unknown field "usr"'],
    ["not-json", "user=x", "invalid annotation revoada.dev/process"],
  ] as const)("are refused with their cause: %s", async ([name, options, message]) => {
    await create(name, options);
    expect((await fixture.event("Failed", name)).message).toContain(message);
  });
});

describe("a static pod", () => {
  const ref = { kind: "Pod", ...named("boot-one") };
  const pids = async () =>
    (await runtime.pods()).filter(({ pod }) => pod.name === ref.name).map(({ runs }) => runs[0]?.pid);

  async function restartWith(...scripts: string[]): Promise<void> {
    const pods = scripts.map((script) => ({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: "boot" },
      spec: { containers: [shell(script)] },
    }));
    await fixture.restart({ staticPods: async () => pods });
  }

  test("survives a restart and the deletion of its mirror, and follows its definition", async () => {
    await restartWith("exec sleep 3642");
    const first = await fixture.pod(ref.name, isPodReady);
    const before = await pids();
    await restartWith("exec sleep 3642");
    await fixture.objects.write({ writes: [{ type: "delete", ref }] });
    await fixture.pod(ref.name, isPodReady);
    expect(await pids()).toEqual(before);

    await restartWith("exec sleep 3643");
    await fixture.pod(ref.name, (pod) => isPodReady(pod) && pod.metadata.uid !== first.metadata.uid);
    expect(await pids()).toHaveLength(1);
    expect(await pids()).not.toEqual(before);

    await restartWith();
    await fixture.until(ref, (object) => object === undefined);
    expect(await pids()).toEqual([]);
  });
});

test("a gRPC probe makes the pod ready once the service reports SERVING", async () => {
  let status = 2;
  const server = createServer((_request, response) => response.end(Buffer.of(0, 0, 0, 0, 2, 8, status)));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const readinessProbe = {
    grpc: { port: (server.address() as AddressInfo).port },
    timeoutSeconds: 10,
    periodSeconds: 600,
  };
  await fixture.create("grpc", { containers: [{ ...shell("exec sleep 3600"), readinessProbe }] });
  expect((await fixture.event("Unhealthy", "grpc")).message).toContain("NOT_SERVING");
  status = 1;
  await fixture.pod("grpc", isPodReady);
});

test("an ephemeral container added to a running pod runs once", async () => {
  await fixture.create("debugged", { containers: [shell("exec sleep 3600")] });
  const pod = await fixture.pod("debugged", isPodReady);
  await fixture.put({
    ...pod,
    spec: { ...pod.spec, ephemeralContainers: [{ ...shell("exit 3"), name: "debug" }] },
  } as Pod);
  const { status } = await fixture.pod(
    "debugged",
    (next) => next.status?.ephemeralContainerStatuses?.[0]?.state?.terminated !== undefined,
  );
  expect(status?.ephemeralContainerStatuses).toMatchObject([
    { restartCount: 0, state: { terminated: { exitCode: 3 } } },
  ]);
});

test("a node whose object is deleted registers again", async () => {
  const ref = { kind: "Node", name: "one" };
  await fixture.objects.write({ writes: [{ type: "delete", ref }] });
  const node = await fixture.until(ref, (object) => object !== undefined);
  const runtimeHandlers = ["process", "history-point"].map((name) => ({ name }));
  expect(node?.value).toMatchObject({ status: { runtimeHandlers } });
});

test("volume files are readable by the pod's user under a restrictive umask of the daemon", async () => {
  const umask = process.umask(0o077);
  onTestFinished(() => void process.umask(umask));
  const items = [{ path: "a/b/name", fieldRef: { fieldPath: "metadata.name" } }];
  await fixture.create("reader", {
    restartPolicy: "Never",
    volumes: [{ name: "info", downwardAPI: { items } }],
    containers: [
      { ...shell("cat /revoada-info/a/b/name"), volumeMounts: [{ name: "info", mountPath: "/revoada-info" }] },
    ],
  });
  await fixture.pod("reader", isPodFinished);
  expect(await call({ verb: "logs", pod: named("reader"), container: "main" })).toBe("reader");
});

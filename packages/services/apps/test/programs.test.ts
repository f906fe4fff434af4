import { describe, expect, test } from "vitest";
import { address, crashing, World } from "./world.ts";

const plain = () =>
  World.start(async (world) => {
    await world.deployment("web");
    await world.podOf("web");
  });
const waiting = (reason: string, message = "") => ({ ready: false, state: { waiting: { reason, message } } });
const inProject = { namespace: "photos", labels: { "compose.revoada.dev/project": "photos" } };
const project = () =>
  World.start(async (world) => {
    await world.webApp("web", inProject);
    await world.deployment("db", inProject);
    await world.podOf("db", {}, inProject);
  });

test.for<[string, object]>([
  ["pod: web exits with 1", crashing(1)],
  [
    "pod: web runs out of memory",
    { ...crashing(137), lastState: { terminated: { exitCode: 137, reason: "OOMKilled" } } },
  ],
  ["pod: web cannot pull the image shop:2", waiting("ImagePullBackOff")],
  ['pod: web cannot start: secret "key" not found', waiting("CreateContainerConfigError", 'secret "key" not found')],
  ["pod: web cannot start (PostStartHookError)", waiting("PostStartHookError", "a line of the log")],
  ["volume: web waits: the claim data is not bound", waiting("ContainerCreating", "the claim data is not bound")],
  ["pod: web runs, but is not ready", { ready: false }],
])("a program without a URL is down: %s", async ([expected, container]) => {
  const world = await plain();
  expect(await world.says()).toBe("running");
  await world.podOf("web", container);
  await world.pass(7);
  expect(await world.says()).toBe(`down, ${expected}`);
  expect(JSON.stringify(await world.report({ details: true }))).not.toContain("a line of the log");
});

test("a program that crashes every 40 s is down, although it is nearly always ready, until it lasts", async () => {
  const world = await plain();
  for (const restartCount of [1, 2, 3, 4]) {
    const startedAt = world.now;
    await world.pass(40);
    await world.podOf("web", {
      restartCount,
      lastState: { terminated: { exitCode: 3, startedAt, finishedAt: world.now } },
    });
  }
  await world.pass(80);
  expect(await world.says()).toBe("down, pod: web exits with 3, again and again");
  await world.pass(20);
  expect((await world.app("web", { details: true }))?.history?.map(({ state }) => state)).toEqual([
    "running",
    "down",
    "running",
  ]);
});

test("one replica of two that crashes makes the app failing", async () => {
  const world = await plain();
  await world.podOf("web", crashing(1), { suffix: "2" });
  await world.pass(12);
  expect(await world.says()).toBe("failing, pod: web exits with 1");
});

test("a program that is scaled to zero is stopped, and its URL is not asked", async () => {
  const world = await World.start((one) => one.webApp());
  await world.deployment("web", { replicas: 0 });
  await world.pass(1);
  world.errands.length = 0;
  await world.pass(100);
  expect([await world.says(), world.errands]).toEqual(["stopped", []]);
});

test("a new app is starting for ten minutes while it pulls, and then down", async () => {
  const world = await World.start(async () => undefined);
  await world.deployment("web", { metadata: { creationTimestamp: world.now } });
  await world.podOf("web", waiting("ContainerCreating"));
  await world.pass(590);
  expect(await world.says()).toMatch(/^starting/);
  await world.pass(20);
  expect(await world.says()).toMatch(/^down/);
});

describe("a Compose project", () => {
  test("is one app, and a service that crashes explains why the URL fails", async () => {
    const world = await project();
    Object.assign(world, { proxy: () => ({ status: 500 }), pod: () => ({ status: 500 }) });
    await world.podOf("db", crashing(1), inProject);
    await world.pass(10);
    expect((await world.report()).apps).toMatchObject([
      { id: "photos", isProject: true, state: "down", fault: { message: "db exits with 1" } },
    ]);
  });

  test("that answers without one of its services is failing", async () => {
    const world = await project();
    await world.podOf("db", crashing(1), inProject);
    await world.pass(12);
    expect(await world.says("photos")).toBe("failing, pod: db exits with 1");
  });

  test("keeps its name beside a Deployment of that name", async () => {
    const world = await project();
    await world.deployment("photos");
    await world.pass(1);
    expect((await world.report()).apps.map(({ name }) => name)).toEqual(["default/photos", "photos"]);
  });
});

describe("a CronJob", () => {
  async function run(world: World, backoffLimit: number): Promise<void> {
    const ownerReferences = [{ kind: "CronJob", name: "dump", controller: true }];
    const conditions = [{ type: "Failed", status: "True", reason: "BackoffLimitExceeded" }];
    await world.put({ kind: "CronJob", name: "dump" }, { status: { lastScheduleTime: world.now } });
    await world.put(
      { kind: "Job", name: "dump-1" },
      { metadata: { ownerReferences, creationTimestamp: world.now }, spec: { backoffLimit }, status: { conditions } },
    );
    await world.pass(60);
  }
  const cron = () => World.start((world) => world.put({ kind: "CronJob", name: "dump" }, {}));
  const failing = "failing, job: the last run of dump fails";

  test("is failing after two failed runs, also under a new leader, until one succeeds", async () => {
    const world = await cron();
    await run(world, 0);
    expect(await world.says("dump")).toBe("running");
    await run(world, 0);
    expect(await world.says("dump")).toBe(failing);
    world.change(() => (world.leader = "b"));
    await world.pass(15);
    expect(await world.says("dump")).toBe(failing);
    await world.put(
      { kind: "CronJob", name: "dump" },
      { status: { lastScheduleTime: world.now, lastSuccessfulTime: world.now } },
    );
    await world.pass(7);
    expect(await world.says("dump")).toBe("running");
  });

  test("is failing after one run that was retried, or that no other makes up for in ten minutes", async () => {
    const retried = await cron();
    const nightly = await cron();
    await run(retried, 6);
    await run(nightly, 0);
    await nightly.pass(560);
    expect([await retried.says("dump"), await nightly.says("dump")]).toEqual([failing, failing]);
  });
});

test("a periodic Nomad job whose last launch has failed is failing, and its launches are no apps", async () => {
  const world = await World.start(async (one) => {
    const put = (kind: string, name: string, record: object) =>
      one.put(
        { group: "nomad.revoada.dev", kind, name },
        { record: { Namespace: "default", Type: "batch", ...record } },
      );
    await put("NomadJob", "parent", { ID: "dump", Status: "running" });
    await put("NomadJob", "child", { ID: "dump/periodic-1798761000", Status: "dead" });
    await put("NomadJobSummary", "child", { JobID: "dump/periodic-1798761000", Summary: { main: { Failed: 1 } } });
  });
  await world.pass(5);
  expect((await world.report()).apps).toMatchObject([{ name: "nomad:dump", namespace: "", state: "failing" }]);
});

test("an old pod that takes its time to stop beside a ready one is no fault", async () => {
  const world = await plain();
  await world.podOf("web", { ready: false }, { suffix: "old", metadata: { deletionTimestamp: world.now } });
  await world.pass(300);
  expect(await world.says()).toBe("running");
});

async function endRuns(world: World, exitCode: number, seconds: number, reason?: string): Promise<void> {
  for (const restartCount of [1, 2, 3, 4]) {
    const startedAt = world.now;
    await world.pass(seconds);
    await world.podOf("web", {
      restartCount,
      lastState: { terminated: { exitCode, reason, startedAt, finishedAt: world.now } },
    });
  }
  await world.pass(15);
}

test("a worker that exits with 0 every few minutes is running", async () => {
  const world = await plain();
  await endRuns(world, 0, 120);
  expect(await world.says()).toBe("running");
});

test.each(["Interrupted", "Unknown", "ContainerStatusUnknown", "SessionEnded", "DependencyLost"])(
  "a program that ends as %s every few minutes has not crashed",
  async (reason) => {
    const world = await plain();
    await endRuns(world, 143, 120, reason);
    expect(await world.says()).toBe("running");
  },
);

test("a program that crashes every few minutes is failing, also under a new leader", async () => {
  const world = await plain();
  await endRuns(world, 1, 120);
  world.change(() => (world.leader = "b"));
  await world.pass(30);
  expect(await world.says()).toBe("failing, pod: web exits with 1, again and again");
});

test("a Nomad job is running beside a pending poststop task, and failing without one of its groups", async () => {
  const put = (world: World, kind: string, name: string, record: object) =>
    world.put(
      { group: "nomad.revoada.dev", kind, name },
      { record: { Namespace: "default", JobID: "shop", ...record } },
    );
  const world = await World.start(async (one) => {
    await put(one, "NomadJob", "shop", { ID: "shop", Type: "service", Status: "running", TaskGroups: [{ Count: 2 }] });
    for (const name of ["web", "db"]) {
      const TaskStates = { main: { State: "running" }, cleanup: { State: "pending" } };
      await put(one, "NomadAllocation", name, { ClientStatus: "running", TaskStates });
      const ownerReferences = [
        { apiVersion: "nomad.revoada.dev/v1", uid: "1", kind: "NomadAllocation", name, controller: true },
      ];
      await one.put(
        { kind: "Pod", name },
        {
          metadata: { ownerReferences },
          spec: { nodeName: "c", containers: [{ name, image: "shop:2" }] },
          status: { conditions: [{ type: "Ready", status: "True" }] },
        },
      );
    }
  });
  expect(await world.says("nomad:shop")).toBe("running");
  await put(world, "NomadAllocation", "db", { ClientStatus: "failed" });
  await world.pass(12);
  expect(await world.says("nomad:shop")).toBe("failing, pod: shop has a task that fails");
});

test("the service of a timer is failing from a failed run until one succeeds, and its runs commit nothing", async () => {
  const unit = (world: World, name: string, active: string) =>
    world.put({ group: "systemd.revoada.dev", kind: "Unit", name }, { status: { active, sub: "any" } });
  const world = await World.start(async (one) => {
    await unit(one, "dump.timer", "active");
    await unit(one, "dump.service", "inactive");
  });
  for (const active of [
    "activating",
    "inactive",
    "activating",
    "failed",
    "activating",
    "failed",
    "activating",
    "inactive",
  ]) {
    await unit(world, "dump.service", active);
    await world.pass(20);
  }
  const history = (await world.app("systemd:dump.service", { details: true }))?.history;
  expect(history?.map(({ state }) => state)).toEqual(["running", "failing", "running"]);
});

test("a project that has long answered without a service blames another for an outage, which an update excuses", async () => {
  const world = await project();
  await world.podOf("db", crashing(1), inProject);
  await world.pass(600);
  world.proxy = () => ({ status: 503 });
  const sinceMs = world.clock.wallMs();
  await world.podOf("web", { ready: false }, { ...inProject, metadata: { creationTimestamp: world.now } });
  await world.pass(20);
  const app = await world.app("photos");
  expect(app).toMatchObject({ state: "down", planned: "an update", fault: { message: "web runs, but is not ready" } });
  expect(app?.sinceMs).toBeGreaterThanOrEqual(sinceMs);
});

test("a malformed pod does not stop the checks", async () => {
  const world = await plain();
  await world.put({ kind: "Pod", name: "odd" }, { metadata: { ownerReferences: 7 } });
  await world.podOf("web", crashing(1));
  await world.pass(7);
  expect(await world.says()).toMatch(/^down/);
});

test("a project does not recover for the moment in which its crashing database is ready", async () => {
  const world = await project();
  for (const [container, seconds] of [
    [crashing(1), 20],
    [{}, 3],
    [crashing(1), 20],
  ] as const) {
    await world.podOf("db", container, inProject);
    await world.pass(seconds);
  }
  expect((await world.app("photos", { details: true }))?.history).toMatchObject([
    { state: "up" },
    { state: "failing" },
  ]);
});

test("a new app that takes minutes to listen after a long pull is excused for its start", async () => {
  const world = await World.start(async () => undefined);
  const metadata = { creationTimestamp: world.now };
  world.proxy = () => ({ status: 503 });
  await world.deployment("web", { metadata });
  await world.podOf("web", waiting("ContainerCreating"), { metadata });
  await world.service("web");
  await world.ingress("web");
  await world.pass(200);
  await world.podOf("web", {}, { metadata });
  await world.pass(130);
  expect(await world.app("web")).toMatchObject({ state: "down", planned: "its start" });
});

test("a published port is down only once its address has had no holder for longer than a move takes", async () => {
  const world = await World.start(async (one) => {
    await one.deployment("web");
    await one.podOf("web");
    await one.service("web", { type: "LoadBalancer" }, {}, { loadBalancer: { ingress: [{ ip: address }] } });
  });
  world.change(() => (world.floating = { ...world.floating, holder: undefined }));
  await world.pass(12);
  expect(await world.says()).toBe("running");
  await world.pass(5);
  expect(await world.says()).toMatch(/^down, address: no machine holds/);
});

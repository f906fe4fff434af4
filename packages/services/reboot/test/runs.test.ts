import { FabricError } from "@revoada/fabric";
import { sleepOrThrow } from "@revoada/utils";
import { describe, expect, test } from "vitest";
import { World } from "./world.ts";

const vault = {
  id: "vault",
  kind: "program",
  subject: "vault",
  reason: "local-volume",
  cause: "its volume is on c",
} as const;
const request = (run: string) => Buffer.from(JSON.stringify({ verb: "reboot", run }));

async function ordered(parameters?: object, prepare?: (world: World) => unknown): Promise<World> {
  const world = await World.start();
  prepare?.(world);
  await world.order(parameters);
  return world;
}

function expectWhole(world: World): void {
  expect({ cordoned: [...world.cordoned], leases: world.leases }).toEqual({ cordoned: [], leases: [] });
}

test("workers reboot first and the node of the command last, one at a time, and then the apps are spread", async () => {
  const world = await ordered();
  await world.pass(20);
  expect(world.excused()).toBe("w");
  expect(world.worker.facts.get("rebooting")).toBe("120000");
  expect(world.leases).toMatchObject([{ duty: "upgrade" }]);
  await world.pass(200);
  expect(world.events).toEqual(["w", "c", "a", "b", "spread"]);
  expect(await world.run()).toMatchObject({ state: "done", rebooted: ["w", "c", "a", "b"], remaining: [] });
  expect([world.mostDown, world.excused(), world.problems()]).toEqual([1, undefined, []]);
  expectWhole(world);
});

test("at rest no timer is set and nothing is written, also with a window", async () => {
  const world = await World.start();
  await world.call("window", { window: { days: [], hours: "00:00-24:00", timeZone: "UTC" } });
  await world.pass(5);
  const revision = world.catalog.revision();
  expect(world.clock.pending()).toBe(0);
  await world.pass(3_600);
  expect(world.catalog.revision()).toBe(revision);
});

test.each(["changes", "crashes"])("if the leader %s at any point, each machine still reboots once", async (fault) => {
  let effects = Infinity;
  for (let point = 1; point <= effects; point += 1) {
    const world = await ordered({ nodes: ["w", "a"] }, ({ machines }) => machines.map((one) => (one.bootMs = 2_000)));
    effects = 0;
    world.onEffect = () => {
      effects += 1;
      const { leader } = world;
      if (effects !== point || leader === undefined) return;
      if (fault === "changes") return world.elect();
      world.kill(leader);
      world.clock.schedule(2_000, () => void world.startDaemon(leader));
    };
    await world.pass(40);
    expect(world.events, `at effect ${point}`).toEqual(["w", "a", "spread"]);
    expect(await world.run()).toMatchObject({ state: "done" });
    expectWhole(world);
  }
  expect(effects).toBeGreaterThan(20);
});

describe("an order is refused, and nothing moves,", () => {
  test.each<[string, (world: World) => unknown, object, string]>([
    ["if it would cost the quorum", (it) => it.kill(it.c), { nodes: ["a"] }, "a reboot of a would cost the quorum"],
    ["for all machines while one is down", (it) => it.kill(it.worker), { all: true }, "w is down"],
    ["for a machine without a command", (it) => (it.c.obstacle = "has no command"), { all: true }, "c has no command"],
    ["while a node without the service could lead", (it) => it.c.facts.clear(), { nodes: ["w"] }, "c is starting, or"],
    ["while a node stops", (it) => it.c.facts.set("restarting", "1"), { nodes: ["w"] }, "c is stopping"],
    ["during an upgrade", (it) => it.takeLease("upgrade", "c"), { all: true }, "package upgrade"],
    [
      "during a restore",
      (it) => it.takeLease("revoada.backup", "restore on a"),
      { all: true },
      "a restore on a is running",
    ],
    [
      "without consent to an outage",
      (it) => it.c.outages.push(vault),
      { all: true },
      "with c, vault: its volume is on c",
    ],
    ["for an unknown name", () => undefined, { nodes: ["d"] }, "one of a, b, c, w"],
    ["for a misspelt subcommand", () => undefined, { nodes: ["stauts"] }, "did you mean status?"],
    ["for the name all", () => undefined, { nodes: ["all"] }, "did you mean --all?"],
    ["without a name", () => undefined, {}, "either names of nodes, or --all"],
    ["with a timeout of a day", () => undefined, { all: true, timeoutMs: 86_400_000 }, "2 hours"],
  ])("%s", async (_name, prepare, parameters, message) => {
    const world = await World.start();
    prepare(world);
    await expect(world.order(parameters)).rejects.toThrow(message);
    expect(world.catalog.revision()).toBe(1);
  });

  test("on a restricted worker, and while another run lasts", async () => {
    const world = await ordered();
    for (const verb of ["start", "cancel", "window"])
      await expect(world.call(verb, {}, world.worker)).rejects.toMatchObject({ code: "CLUSTER_NODE_RESTRICTED" });
    await expect(world.order()).rejects.toMatchObject({ code: "REBOOT_BUSY" });
  });
});

test("a dry run names what would be down, and with consent that machine reboots", async () => {
  const world = await World.start();
  world.c.outages.push(vault);
  const { machines } = await world.order({ nodes: ["c"], dryRun: true });
  expect(machines).toMatchObject([{ name: "c", down: ["vault: its volume is on c"], obstacles: [] }]);
  expect(await world.run()).toBeUndefined();
  await world.order({ nodes: ["c"], allowsDowntime: true });
  await world.pass(60);
  expect(world.events).toEqual(["c", "spread"]);
});

describe("a run stops, and no other machine reboots,", () => {
  test.each<[string, (world: World) => unknown, string]>([
    ["if a machine stays off", (it) => (it.worker.bootMs = Infinity), "w has not returned within 2m0s of its reboot"],
    ["if the command fails", (it) => (it.worker.effect = "fails"), "w failed to reboot: Access denied"],
    [
      "if the command does nothing",
      (it) => (it.worker.effect = "nothing"),
      "w has not rebooted within 2m0s of the order",
    ],
    ["if an app stays down", (it) => it.missing.push("app web"), "not back after the reboot of w: waiting for app web"],
  ])("%s", async (_name, prepare, reason) => {
    const world = await ordered(undefined, prepare);
    await world.pass(600);
    expect(await world.run()).toMatchObject({ state: "stopped", reason });
    expect([world.orders, world.excused()]).toEqual([[0, 0, 0, 1], undefined]);
    expect(world.problems()).toEqual([expect.stringContaining(reason)]);
    expectWhole(world);
    await world.call("cancel");
    await world.pass(10);
    expect([(await world.run())?.state, world.problems()]).toEqual(["resolved", []]);
  });

  test("if an app cannot be moved", async () => {
    const world = await ordered(
      undefined,
      (it) => (it.vacateError = new FabricError("REBOOT_MOVE_FAILED", "web does not start")),
    );
    await world.pass(10);
    expect(await world.run()).toMatchObject({ state: "stopped", reason: "w was not rebooted: web does not start" });
    expect(world.events).toEqual([]);
    expectWhole(world);
  });

  test("if another voter fails while the apps move", async () => {
    const world = await ordered({ nodes: ["b"] });
    await world.pass(1);
    world.kill(world.c);
    await world.pass(200);
    expect((await world.run())?.reason).toContain("b was not rebooted: a reboot of b would cost the quorum");
    expect(world.events).toEqual([]);
    expectWhole(world);
  });

  test.each([0, 1, 10, 46])("if the voters are away for a week after %i s", async (seconds) => {
    const world = await ordered();
    await world.pass(seconds);
    for (const voter of world.voters) world.kill(voter);
    await world.pass(60);
    const { orders } = world;
    world.clock.jumpWall(7 * 86_400_000);
    for (const voter of world.voters) await world.startDaemon(voter);
    await world.pass(300);
    expect([(await world.run())?.state, world.orders]).toEqual(["stopped", orders]);
    expectWhole(world);
  });
});

describe("two machines are not away at once", () => {
  test("if the leader dies just after it has ordered the reboot of another voter", async () => {
    const world = await ordered({ nodes: ["c"] });
    const isOrdered = () => world.report(world.a)?.endsWith("c: rebooting") === true;
    // The request of the leader that dies is lost.
    const { handler } = world.c;
    world.c.handler = (payload, call) => {
      if (call.peer !== "a" || !isOrdered()) return handler!(payload, call);
      world.kill(world.a);
      return Promise.reject(new FabricError("TRANSPORT_TIMEOUT", "no answer"));
    };
    await world.pass(200);
    expect([world.a.isAlive, world.events]).toEqual([false, []]);
    expect((await world.run())?.reason).toContain("c was not rebooted: a reboot of c would cost the quorum");
    expectWhole(world);
  });

  test("if a run was cancelled after its machine had been told, and that is slow to shut down", async () => {
    const world = await ordered({ nodes: ["c"] }, (it) => (it.c.effect = "nothing"));
    await world.pass(10);
    await world.call("cancel");
    await world.pass(1);
    await expect(world.order({ nodes: ["a"] })).rejects.toThrow("c has been told to reboot");
  });
});

test("an obstacle that comes up just before the command is waited for", async () => {
  const world = await ordered({ nodes: ["c"] });
  const { handler } = world.c;
  world.c.handler = (payload, call) => {
    if (Buffer.from(payload).includes('"reboot"')) [world.c.obstacle, world.c.handler] = ["installs", handler];
    return handler!(payload, call);
  };
  await world.pass(20);
  expect([(await world.run())?.doing, world.events]).toEqual(["c installs", []]);
  world.c.obstacle = undefined;
  await world.pass(60);
  expect([(await world.run())?.state, world.events]).toEqual(["done", ["c", "spread"]]);
});

test("the late return of a machine resolves the stop, and the others still do not reboot", async () => {
  const world = await ordered(undefined, (it) => (it.worker.bootMs = 300_000));
  await world.pass(200);
  await expect(world.order({ nodes: ["c"] })).rejects.toThrow("still waits for w");
  await world.pass(200);
  expect(await world.run()).toMatchObject({ state: "resolved", rebooted: ["w"], remaining: ["c", "a", "b"] });
  expect([world.events, world.problems()]).toEqual([["w", "spread"], []]);
});

test("the removal of a machine that stays off resolves the stop, and a new order is accepted", async () => {
  const world = await ordered(undefined, (it) => (it.worker.bootMs = Infinity));
  await world.pass(200);
  world.machines.pop();
  await world.pass(10);
  expect(await world.run()).toMatchObject({ state: "resolved", rebooted: [], remaining: ["c", "a", "b"] });
  expect([world.events, world.problems()]).toEqual([["w"], []]);
  await expect(world.order({ nodes: ["c"] })).resolves.toBeDefined();
});

test("a stop for an obstacle says in health that the obstacle may have passed, and how to end the stop", async () => {
  const world = await ordered();
  await world.pass(20);
  world.c.obstacle = "installs";
  await world.pass(300);
  expect(world.problems()).toEqual([expect.stringMatching(/c installs.*may have passed.*revoada reboot cancel$/)]);
});

test("an app that does not start in the spreading is a stop of its own, also after a late return", async () => {
  const world = await ordered(undefined, (it) => (it.worker.bootMs = 300_000));
  world.onSpread = () => Promise.reject(new FabricError("REBOOT_MOVE_FAILED", "web does not start"));
  await world.pass(200);
  const first = world.offered.stopped()!;
  await world.pass(120);
  expect(world.offered.stopped()).toEqual({
    id: expect.not.stringMatching(`^${first.id}$`),
    reason: "the apps were not spread: web does not start",
  });
});

test.each(["cancelled", "restored"])("the cordon of a spreading that is %s is lifted by any leader", async (end) => {
  const world = await ordered({ nodes: ["w"] });
  world.onSpread = (signal) => (world.cordoned.add("a"), sleepOrThrow(60_000, { clock: world.clock, signal }));
  await world.pass(50);
  expect([...world.cordoned]).toEqual(["a"]);
  const restore = await world.cluster.backUp();
  world.kill(world.a);
  await (end === "cancelled" ? world.call("cancel") : restore());
  await world.pass(5);
  expect((await world.run())?.state).toBe("cancelled");
  expectWhole(world);
});

test("a clock that is set back does not extend the timeout", async () => {
  const world = await ordered(undefined, (it) => (it.worker.bootMs = Infinity));
  await world.pass(10);
  world.clock.jumpWall(-86_400_000);
  expect(world.excused()).toBeUndefined();
  await world.pass(130);
  expect(await world.run()).toMatchObject({ state: "stopped" });
});

test("a cancelled run lifts its cordon, and reboots nothing", async () => {
  const world = await ordered();
  await world.pass(1);
  expect([...world.cordoned]).toEqual(["w"]);
  await world.call("cancel");
  await world.pass(60);
  expect([(await world.run())?.state, world.events, world.problems()]).toEqual(["cancelled", [], []]);
  expectWhole(world);
  await expect(world.call("cancel")).rejects.toMatchObject({ code: "REBOOT_NO_RUN" });
});

describe("a machine does not reboot", () => {
  test("again after its daemon has restarted", async () => {
    const world = await ordered({ nodes: ["c"] }, (it) => (it.c.effect = "nothing"));
    await world.pass(10);
    world.kill(world.c);
    await world.startDaemon(world.c);
    await world.pass(30);
    expect([(await world.run())?.doing, world.c.orders]).toEqual(["waiting for c to shut down", 1]);
  });

  test("if it has booted since the order", async () => {
    const world = await ordered({ nodes: ["w", "c"] });
    await world.pass(10);
    world.kill(world.c);
    await world.boot(world.c);
    await world.pass(100);
    expect([(await world.run())?.state, world.events]).toEqual(["done", ["w", "spread"]]);
  });

  test("for a request without an order of its own, or from a worker", async () => {
    const world = await ordered({ nodes: ["w"] });
    await world.pass(10);
    await world.c.handler!(request((await world.run())!.id), { peer: "a" });
    await expect(world.c.handler!(request("1"), { peer: "w" })).rejects.toThrow("reboot machines");
    await world.pass(10);
    expect(world.c.orders).toBe(0);
  });

  test("for an order that a restore has brought back", async () => {
    const world = await ordered({ nodes: ["c"] }, (it) => (it.c.effect = "nothing"));
    await world.pass(10);
    const restore = await world.cluster.backUp();
    const { id } = (await world.run())!;
    await world.call("cancel");
    world.kill(world.c);
    world.c.followed = undefined;
    await world.startDaemon(world.c);
    await world.pass(5);
    const restoring = restore();
    await world.c.handler!(request(id), { peer: "a" });
    await restoring;
    await world.pass(30);
    expect(await world.run()).toMatchObject({ state: "cancelled", reason: "the cluster was restored" });
    expect(world.c.orders).toBe(1);
  });

  test("once a restore has removed its run, and takes work again", async () => {
    const world = await World.start();
    const restore = await world.cluster.backUp();
    await world.order();
    await world.pass(1);
    await restore();
    await world.pass(30);
    expect(world.events).toEqual([]);
    expectWhole(world);
  });
});

import type { AppChange } from "@revoada/fabric";
import { nodeProblemKeys, shuttingDown } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { withChange } from "../src/judge/history.ts";
import { muteApp } from "../src/methods.ts";
import { Store } from "../src/store.ts";
import { crashing, World } from "./world.ts";

const web = () => World.start((world) => world.webApp());
const statesOf = async (world: World) =>
  (await world.app("web", { details: true }))?.history?.map(({ state }) => state);

test("an outage during an update is planned for less than three minutes", async () => {
  const world = await web();
  world.proxy = () => ({ status: 503 });
  await world.podOf("web", { ready: false }, { metadata: { creationTimestamp: world.now } });
  await world.pass(150);
  expect(await world.app("web")).toMatchObject({ state: "down", planned: "an update" });
  await world.pass(15);
  expect(await world.app("web")).not.toHaveProperty("planned");
});

test("a crash without a change is not planned", async () => {
  const world = await web();
  world.proxy = () => ({ status: 503 });
  await world.podOf("web", crashing(1));
  await world.pass(10);
  expect(await world.app("web")).toMatchObject({ state: "down" });
  expect(await world.app("web")).not.toHaveProperty("planned");
});

test("a reboot is planned, also when the leader changes meanwhile", async () => {
  const world = await web();
  world.proxy = () => ({ status: 503 });
  world.member("c").facts.set(nodeProblemKeys.notReady, shuttingDown);
  await world.podOf("web", { ready: false });
  await world.pass(20);
  world.change(() => {
    world.member("c").isAlive = false;
    world.leader = "b";
  });
  await world.pass(100);
  expect(await world.app("web")).toMatchObject({
    state: "down",
    planned: "a restart of c",
    fault: { cause: "node/c" },
  });
});

test("a reboot is planned, also when the leader changes after the machine is back", async () => {
  const world = await web();
  const machine = world.member("c");
  world.proxy = () => ({ status: 503 });
  world.change(() => machine.facts.set(nodeProblemKeys.notReady, shuttingDown));
  await world.podOf("web", { ready: false });
  await world.pass(10);
  world.change(() => (machine.isAlive = false));
  await world.pass(30);
  machine.facts.delete(nodeProblemKeys.notReady);
  world.change(() => Object.assign(machine, { isAlive: true, generation: 2 }));
  await world.pass(2);
  world.change(() => (world.leader = "b"));
  await world.pass(60);
  expect(await world.app("web")).toMatchObject({ state: "down", planned: "a restart of c" });
});

test.each([
  ["c", "the reboot of c"],
  ["b", undefined],
])(
  "an ordered reboot of %s excuses ten minutes of an app on c as %s, until its run gives up",
  async (node, planned) => {
    const world = await web();
    world.reboot = { node, sinceMs: world.clock.wallMs() };
    world.proxy = () => ({ status: 503 });
    await world.podOf("web", { ready: false });
    await world.pass(600);
    expect((await world.app("web"))?.planned).toBe(planned);
    world.reboot = undefined;
    await world.pass(20);
    expect(await world.app("web")).not.toHaveProperty("planned");
  },
);

test("the loss of its machine is the cause, also once its replacement waits, and is not planned", async () => {
  const world = await web();
  world.proxy = () => ({ status: 503 });
  world.change(() => (world.member("c").isAlive = false));
  await world.pass(7);
  expect(await world.says()).toBe("down, pod: web is on c, which does not answer");
  await world.podOf("web", { ready: false }, { node: "", metadata: { creationTimestamp: world.now } });
  await world.pass(100);
  const app = await world.app("web");
  expect(app).toMatchObject({ state: "down", fault: { cause: "node/c" }, nodes: ["c"] });
  expect(app).not.toHaveProperty("planned");
});

test("a new leader continues an outage, and commits nothing while it lasts", async () => {
  const world = await web();
  world.proxy = () => ({ status: 500 });
  await world.pass(90);
  const sinceMs = (await world.app("web"))?.sinceMs;
  const revision = world.catalog.revision();
  world.change(() => (world.leader = "c"));
  await world.pass(300);
  expect(await world.app("web")).toMatchObject({ state: "down", sinceMs });
  expect([await statesOf(world), world.catalog.revision()]).toEqual([["up", "down"], revision]);
});

test("without a quorum every app is unknown, and that time stays unknown in its history", async () => {
  const world = await web();
  const lostMs = world.clock.wallMs();
  world.change(() => (world.leader = undefined));
  await world.pass(100);
  expect(await world.report()).toMatchObject({
    unknown: "there is no quorum",
    apps: [{ name: "web", state: "unknown" }],
  });
  world.gapBeganMs = lostMs;
  world.change(() => (world.leader = "a"));
  await world.pass(10);
  expect((await world.app("web", { details: true }))?.history).toMatchObject([
    { state: "up" },
    { state: "unknown", atMs: lostMs },
    { state: "up" },
  ]);
});

test("a deleted app leaves the list at once, and the catalog after an hour", async () => {
  const world = await web();
  for (const kind of ["Ingress", "Service", "Deployment"]) await world.delete({ kind, name: "web" });
  await world.pass(10);
  expect((await world.report()).apps).toEqual([]);
  const stored = async () => [...(await new Store(world.catalog).records({})).keys()];
  expect(await stored()).toEqual(["default/web"]);
  await world.pass(3_700);
  expect(await stored()).toEqual([]);
});

test("a mute holds on every node until its end, and an unknown name is refused", async () => {
  const world = await web();
  const mute = (name: string, forMs: number) =>
    world.settled(muteApp.call(world.cluster.node("c").control, { name, forMs }));
  await expect(mute("wep", 1)).rejects.toMatchObject({
    code: "APPS_NOT_FOUND",
    message: expect.stringContaining("did you mean web?"),
  });
  await mute("web", 60_000);
  expect(await world.app("web")).toMatchObject({ state: "up", isMuted: true });
  await world.pass(61);
  expect(await world.app("web")).toMatchObject({ isMuted: false });
});

test("an app that flaps for 40 days keeps 100 changes that cover 30 days, and no outage is shown as up", () => {
  const hourMs = 3_600_000;
  const outages = Array.from({ length: 960 }, (_, hour) => hour * hourMs + (hour % 7) * 60_000);
  let history: readonly AppChange[] = [];
  for (const atMs of outages)
    history = withChange(withChange(history, { atMs, state: "down" }), { atMs: atMs + 60_000, state: "up" });
  expect(history.length).toBeLessThanOrEqual(100);
  for (const atMs of outages.slice(-720)) expect(history.findLast((one) => one.atMs <= atMs)?.state).toBe("down");
  expect(history.at(-1)?.state).toBe("up");
});

test("neither a machine that was lost an hour ago nor an update elsewhere explains a crash", async () => {
  const world = await web();
  await world.podOf("web", {}, { node: "b", suffix: "left" });
  world.change(() => (world.member("b").isAlive = false));
  await world.pass(3_600);
  await world.deployment("other", { namespace: "team" });
  await world.podOf("other", {}, { namespace: "team", metadata: { creationTimestamp: world.now } });
  world.proxy = () => ({ status: 503 });
  await world.podOf("web", crashing(1));
  await world.pass(10);
  const app = await world.app("web");
  expect([app?.fault, app?.planned]).toEqual([{ link: "pod", message: "web exits with 1" }, undefined]);
});

test("the update of a database in another namespace excuses an outage, also once it is ready again", async () => {
  const world = await web();
  const place = { namespace: "shared", metadata: { creationTimestamp: world.now } };
  await world.deployment("db", { namespace: "shared" });
  await world.podOf("db", { ready: false }, place);
  world.proxy = () => ({ status: 500 });
  await world.pass(60);
  await world.podOf("db", {}, place);
  await world.pass(30);
  expect(await world.app("web")).toMatchObject({ state: "down", planned: "an update" });
});

test("a crash half a minute after an update is not planned", async () => {
  const world = await web();
  const metadata = { creationTimestamp: world.now };
  await world.podOf("web", {}, { metadata });
  await world.pass(30);
  world.proxy = () => ({ status: 503 });
  await world.podOf("web", crashing(1), { metadata });
  await world.pass(10);
  const app = await world.app("web");
  expect([app?.state, app?.planned]).toEqual(["down", undefined]);
});

test("an app that was down before the leader was lost is not blamed on that loss", async () => {
  const world = await web();
  world.proxy = () => ({ status: 500 });
  await world.pass(200);
  world.change(() => {
    world.member("a").isAlive = false;
    world.floating = { ...world.floating, holder: "c" };
    world.leader = "b";
  });
  await world.pass(30);
  expect((await world.app("web"))?.fault).toEqual({ link: "pod", message: "web answers 500" });
});

test("an app that fails a minute into the reboot of another machine is excused by it", async () => {
  const world = await web();
  world.change(() => world.member("b").facts.set(nodeProblemKeys.notReady, shuttingDown));
  await world.pass(70);
  world.proxy = () => ({ status: 500 });
  await world.pass(60);
  expect(await world.app("web")).toMatchObject({ state: "down", planned: "a restart of b" });
});

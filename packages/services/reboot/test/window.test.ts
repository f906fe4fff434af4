import { expect, test } from "vitest";
import { parseDays, parseHours } from "../src/core/window.ts";
import { openingOf, parseTimeZone } from "../src/local-time.ts";
import { World } from "./world.ts";

const hour = 3_600;

/** It is noon on a Monday. */
async function withWindow(hours: string, more: object = {}): Promise<World> {
  const world = await World.start();
  await world.call("window", { window: { days: [], hours, timeZone: "UTC", timeoutMs: 600_000, ...more } });
  await world.pass(1);
  return world;
}

test.each([
  ["03:00-05:00", ["sat"], "UTC", "2027-01-09T03:00Z", true],
  ["03:00-05:00", ["sat"], "UTC", "2027-01-09T05:00Z", false],
  ["03:00-05:00", ["sat"], "UTC", "2027-01-10T04:00Z", false],
  ["23:00-01:00", ["sat"], "UTC", "2027-01-10T00:30Z", true],
  ["23:00-01:00", ["sat"], "UTC", "2027-01-09T00:30Z", false],
  ["00:00-24:00", ["sun"], "UTC", "2027-01-10T23:59Z", true],
  ["03:00-04:00", ["sat"], "Asia/Kolkata", "2027-01-08T21:30Z", true],
  ["03:00-04:00", [], "America/New_York", "2027-01-09T08:30Z", true],
  ["03:00-04:00", [], "America/New_York", "2027-07-09T08:30Z", false],
])("the window %s on %j in %s: open at %s is %s", (hours, days, timeZone, time, isOpen) => {
  const window = { hours, days: parseDays(days, "days"), timeZone, allowsDowntime: false, timeoutMs: 0 };
  expect(openingOf(window, Date.parse(time)) !== undefined).toBe(isOpen);
});

test("hours, days and time zones that do not exist are refused", () => {
  for (const hours of ["3-5", "03:00", "03:00-03:00", "24:00-01:00", "03:60-04:00", 3])
    expect(() => parseHours(hours, "hours")).toThrow("such as 03:00-05:00");
  expect(() => parseDays(["saturday"], "days")).toThrow("one of mon");
  expect(() => parseTimeZone("Europe/Atlantis", "timeZone")).toThrow("a time zone");
});

test("without a window, a machine that needs a reboot is only shown", async () => {
  const world = await World.start();
  world.require(world.c);
  await world.pass(48 * hour);
  expect([(await world.call("status")).required, world.events]).toEqual([["c"], []]);
});

test("the machines that need it reboot once the window opens", async () => {
  const world = await withWindow("13:00-14:00");
  world.require(world.a, world.worker);
  await world.pass(hour - 60);
  expect(world.events).toEqual([]);
  await world.pass(600);
  expect(world.events).toEqual(["w", "a", "spread"]);
  expect(await world.run()).toMatchObject({ state: "done", source: "window" });
  expect(world.audited).toEqual([{ caller: "window", verb: "reboot.start", resource: "w a", outcome: "ok" }]);
});

test("no machine begins after the window's end, and the next window takes the rest", async () => {
  const world = await withWindow("12:00-12:02");
  world.worker.bootMs = 180_000;
  world.require(world.worker, world.c);
  await world.pass(600);
  expect([world.events, world.problems()]).toEqual([["w", "spread"], []]);
  await world.pass(24 * hour - 700);
  await world.pass(300);
  expect(world.events).toEqual(["w", "spread", "c", "spread"]);
});

test("a file that is there again after the boot counts only once it is written anew, and not twice in one window", async () => {
  const world = await withWindow("00:00-24:00");
  world.c.isAlwaysRequired = true;
  world.require(world.c);
  await world.pass(300);
  await world.pass(48 * hour);
  expect(world.c.orders).toBe(1);
  for (let again = 0; again < 2; again += 1) {
    world.require(world.c);
    await world.pass(300);
    expect(world.c.orders).toBe(2);
  }
});

test("a stop keeps later windows from beginning a run, until it is dismissed", async () => {
  const world = await withWindow("00:00-24:00");
  world.worker.effect = "fails";
  world.require(world.worker, world.c);
  await world.pass(60);
  await world.pass(48 * hour);
  expect(world.events).toEqual(["w"]);
  world.worker.effect = "reboots";
  await world.call("cancel");
  await world.pass(300);
  expect(world.events).toEqual(["w", "w", "c", "spread"]);
});

test("a cancelled run does not begin again in the same window", async () => {
  const world = await withWindow("00:00-24:00");
  world.require(world.c);
  await world.pass(1);
  await world.call("cancel");
  await world.pass(hour);
  expect(world.events).toEqual([]);
});

test("a machine with an app that cannot move needs consent, and is a warning once the window has closed", async () => {
  const world = await withWindow("12:00-13:00");
  world.c.outages.push({ id: "vault", kind: "program", subject: "vault", reason: "local-volume", cause: "it is on c" });
  world.require(world.c, world.worker);
  await world.pass(300);
  expect([world.events, world.problems()]).toEqual([["w", "spread"], []]);
  await world.pass(hour);
  expect(world.problems()).toEqual([expect.stringMatching(/^the window has not rebooted c: without --allow-downtime/)]);
  await world.call("window", { window: { days: [], hours: "13:00-14:00", timeZone: "UTC", allowsDowntime: true } });
  await world.pass(300);
  expect([world.c.orders, world.problems()]).toEqual([1, []]);
});

test("nothing reboots in the window while a machine is down", async () => {
  const world = await withWindow("12:00-13:00");
  world.kill(world.worker);
  world.require(world.c);
  await world.pass(600);
  expect([(await world.call("status")).deferred, world.events]).toEqual([[{ name: "c", reason: "w is down" }], []]);
});

test("a clock that jumps into the window reboots nothing", async () => {
  const world = await withWindow("03:00-05:00");
  world.require(world.c);
  await world.pass(90);
  world.clock.jumpWall(15 * hour * 1000);
  await world.pass(2 * hour);
  expect(world.events).toEqual([]);
});

test("a window that comes with a restore is off, and says so", async () => {
  const world = await withWindow("00:00-24:00");
  const restore = await world.cluster.backUp();
  await world.call("window");
  await restore();
  world.require(world.c);
  await world.pass(300);
  expect([world.events, world.problems()]).toEqual([[], [expect.stringContaining("off since a restore")]]);
  await world.call("window");
  await world.pass(1);
  expect(world.problems()).toEqual([]);
});

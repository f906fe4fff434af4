import { describe, expect, test } from "vitest";
import { listTargets, removeTarget } from "../src/methods.ts";
import { World } from "./world.ts";

const recovered = "c is lost, and the cluster has recovered";

describe("a leader without an uplink", () => {
  test("has another voter send each message and heartbeat once, and health stays well", async () => {
    const world = await World.start((it) => {
      it.a.hasUplink = false;
      return it.add("heartbeat");
    });
    world.lose(world.c);
    await world.pass(100);
    expect(world.sent.map(({ target, from }) => `${target} ${from}`)).toEqual(["heartbeat b", "ntfy b", "heartbeat b"]);
    expect(world.a.problems()).toEqual([]);
  });

  test("fails health only when no voter reaches the target", async () => {
    const world = await World.start();
    for (const voter of [world.a, world.b, world.c]) voter.hasUplink = false;
    world.lose(world.worker);
    expect(await world.pass(20)).toEqual([]);
    expect(world.a.problems()).toMatchObject([{ message: expect.stringContaining("ENETUNREACH") }]);
    world.c.hasUplink = true;
    await world.pass(40);
    expect(world.sent).toMatchObject([{ from: "c" }]);
    expect(world.a.problems()).toEqual([]);
  });

  test("causes no duplicate by asking again after a lost answer", async () => {
    const world = await World.start();
    world.a.hasUplink = false;
    world.cluster.losesAnswer = ({ name }) => name.includes("relay");
    world.lose(world.c);
    await world.pass(20);
    world.cluster.losesAnswer = () => false;
    await world.pass(40);
    expect(world.sent).toHaveLength(1);
    expect(await listTargets.call(world.b.control)).toMatchObject([{ queued: 0 }]);
  });

  test("does not silence the message about a lost quorum", async () => {
    const world = await World.start();
    world.a.hasUplink = false;
    world.b.hasUplink = false;
    world.cluster.setQuorum(false);
    expect(await world.pass(30)).toEqual(["quorum lost, as seen from a"]);
  });
});

describe("delivery", () => {
  test("a target that fails delays no other, shows in health, and is served by the next leader", async () => {
    const world = await World.start((it) => it.add("smtp"));
    world.failure = (target) => (target === "smtp" ? "NOTIFY_UNDELIVERED" : undefined);
    world.lose(world.c);
    expect(await world.pass(30)).toEqual([recovered]);
    expect(world.b.problems()).toMatchObject([{ message: expect.stringMatching(/^cannot notify smtp: refused/) }]);
    world.cluster.elect("b");
    world.failure = () => undefined;
    await world.pass(10);
    expect(world.sent.slice(1)).toMatchObject([{ target: "smtp", from: "b", id: world.sent[0]?.id }]);
    expect(world.b.problems()).toEqual([]);
  });

  test("a message that the target rejects does not block the next", async () => {
    const world = await World.start();
    world.failure = (_target, { title }) => (title === recovered ? "NOTIFY_REJECTED" : undefined);
    world.lose(world.c);
    await world.pass(10);
    world.boot(world.c);
    expect(await world.pass(30)).toEqual(["c is back"]);
    const [line] = await listTargets.call(world.b.control);
    expect([line?.queued, line?.error]).toEqual([0, undefined]);
  });

  test("a target that rejects all messages for a while gets them in order afterwards", async () => {
    const world = await World.start();
    world.failure = () => "NOTIFY_REJECTED";
    world.lose(world.c);
    await world.pass(10);
    world.boot(world.c);
    await world.pass(60);
    expect(world.b.problems()).toHaveLength(1);
    world.failure = () => undefined;
    expect(await world.pass(120)).toEqual([recovered, "c is back"]);
  });

  test("a new message does not wait for the backoff of an older one", async () => {
    const world = await World.start();
    world.failure = (_target, { event, title }) =>
      title === recovered || event === "problem" ? "NOTIFY_REJECTED" : undefined;
    world.lose(world.c);
    await world.pass(600);
    world.boot(world.c);
    expect(await world.pass(8)).toEqual(["c is back"]);
  });

  test("a target that asks for a pause gets no request from any node until it is over", async () => {
    const world = await World.start();
    world.failure = () => "NOTIFY_UNDELIVERED";
    world.retryAfterMs = 120_000;
    world.lose(world.c);
    await world.pass(20);
    world.failure = () => undefined;
    world.boot(world.c);
    await world.pass(20);
    world.cluster.elect("b");
    await world.pass(76);
    expect(world.requests).toBe(1);
    expect(await world.pass(20)).toEqual([recovered, "c is back"]);
  });

  test("after the last target is removed, no key and no timer remains", async () => {
    const world = await World.start();
    await removeTarget.call(world.b.control, { name: "ntfy" });
    await world.pass(4);
    expect((await world.catalog.range({ start: Uint8Array.of(0), end: Uint8Array.of(255, 255) })).count).toBe(0);
    expect(world.clock.pending()).toBe(0);
  });

  test("a restricted worker cannot manage targets", async () => {
    const world = await World.start();
    await expect(listTargets.call(world.worker.control)).rejects.toThrow(/manage notifications/);
  });
});

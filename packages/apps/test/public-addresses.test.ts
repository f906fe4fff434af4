import { addressPoolRef } from "@revoada/workload/conventions";
import { expect, test } from "vitest";
import type { Errand } from "../src/ask/sender.ts";
import { World } from "./world.ts";

const outer = { b: "203.0.113.12", c: "203.0.113.13" };
const onlyInside = ({ isVisitor }: Errand) =>
  isVisitor === true ? ({ failure: "unreachable" } as const) : { status: 200 };

/** The app runs on a. The named nodes have a public address. */
async function start(names: readonly (keyof typeof outer)[], prepare: (world: World) => unknown = () => undefined) {
  const started = await World.start(async (world) => {
    await world.delete(addressPoolRef);
    await world.webApp();
    await world.podOf("web", {}, { node: "a" });
    for (const name of names) {
      const metadata = { annotations: { "revoada.dev/pod-network": "auto" } };
      const status = { addresses: [{ type: "ExternalIP", address: outer[name] }] };
      await world.put({ kind: "Node", name }, { apiVersion: "v1", kind: "Node", metadata, status });
    }
    await world.ingress("web", { ip: outer.b });
    prepare(world);
  });
  await started.pass(20);
  return started;
}

test("a public address is asked from another machine, as a visitor would", async () => {
  const world = await start(["b"]);
  expect(await world.app("web")).toMatchObject({ state: "up", unchecked: [] });
  expect(world.errands[0]).toMatchObject({ from: "a", address: outer.b, isVisitor: true });
});

test("an app is down once its public address stops taking connections", async () => {
  const world = await start(["b"]);
  world.proxy = onlyInside;
  await world.pass(90);
  expect(await world.says()).toBe(`down, address: ${outer.b} accepts no connection on port 80`);
});

test("an app behind a NAT without a hairpin is up, and the way that fails is rarely tried", async () => {
  const world = await start(["b"], (one) => {
    one.member("b").facts.set("public-address", `${outer.b} nat`);
    one.proxy = onlyInside;
  });
  await world.pass(200);
  expect(await world.app("web")).toMatchObject({
    state: "up",
    unchecked: [`the way to ${outer.b} from other machines`],
  });
  expect(world.errands.filter(({ isVisitor }) => isVisitor)).toHaveLength(2);
});

test("an app is not up if no node has ever reached an address that needs no hairpin", async () => {
  const world = await start(["b"], (one) => (one.proxy = onlyInside));
  expect(await world.app("web")).toMatchObject({ state: "running", unchecked: [expect.stringContaining("firewall")] });
});

test("an app is down without its only public machine", async () => {
  const world = await start(["b"]);
  world.change(() => (world.member("b").isAlive = false));
  await world.pass(10);
  expect((await world.report({}, "a")).apps[0]).toMatchObject({
    state: "down",
    fault: { message: `no visitor gets in: ${outer.b} leads to b, which does not answer`, cause: "node/b" },
  });
});

test.for<[readonly string[], RegExp]>([
  [
    [outer.b, outer.c],
    /^failing, address: some visitors fail: 203\.0\.113\.13 leads to c.*Remove that A record of web/,
  ],
  [[], /^failing, address: some visitors may fail/],
  [[outer.c], /^down, address: .*Point the A record of web\.example\.org to 203\.0\.113\.12/],
  [[outer.b], /^up$/],
])("with one of two public machines dead and the records %j, an app is %s", async ([records, expected]) => {
  const world = await start(["b", "c"]);
  world.records = records;
  world.change(() => (world.member("c").isAlive = false));
  await world.pass(70);
  expect(await world.says()).toMatch(expected);
});

import { addressPoolRef } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import type { Errand } from "../src/ask/sender.ts";
import { World } from "./world.ts";

const outer = { b: "203.0.113.12", c: "203.0.113.13" };
const onlyInside = ({ isVisitor }: Errand) =>
  isVisitor === true ? ({ failure: "unreachable" } as const) : { status: 200 };

const behindNat = (world: World) => world.member("b").facts.set("public-address", `${outer.b} nat`);

function putNode(world: World, name: keyof typeof outer, labels = {}) {
  const metadata = { labels, annotations: { "revoada.dev/pod-network": "auto" } };
  const status = { addresses: [{ type: "ExternalIP", address: outer[name] }] };
  return world.put({ kind: "Node", name }, { apiVersion: "v1", kind: "Node", metadata, status });
}

/** The app runs on a. The named nodes have a public address. */
async function start(names: readonly (keyof typeof outer)[], prepare: (world: World) => unknown = () => undefined) {
  const started = await World.start(async (world) => {
    await world.delete(addressPoolRef);
    await world.webApp();
    await world.podOf("web", {}, { node: "a" });
    for (const name of names) await putNode(world, name);
    await world.ingress("web", { ip: names.map((name) => outer[name]) });
    await prepare(world);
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
    behindNat(one);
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

test.for([
  ["stays", true],
  ["has died", false],
] as const)("an app behind a closed firewall stays down under a new leader, if the old one %s", async ([, isAlive]) => {
  const world = await start(["b"], behindNat);
  world.proxy = onlyInside;
  await world.pass(90);
  world.change(() => {
    world.leader = "c";
    world.member("a").isAlive = isAlive;
    void world.podOf("web", {}, { node: "c" });
  });
  await world.pass(60);
  expect(await world.says()).toBe(`down, address: ${outer.b} accepts no connection on port 80`);
  world.proxy = () => ({ status: 200 });
  await world.pass(30);
  expect(await world.says()).toBe("up");
});

test("a firewall that closes as the leader changes takes the app down", async () => {
  const world = await start(["b"], behindNat);
  world.proxy = onlyInside;
  world.change(() => (world.leader = "c"));
  await world.pass(60);
  expect(await world.says()).toMatch(/^down, address/);
});

test("an app is only running if the one node that has a hairpin is gone", async () => {
  const world = await start(["b"], behindNat);
  world.proxy = onlyInside;
  world.change(() => {
    world.leader = "c";
    world.member("a").isAlive = false;
    void world.podOf("web", {}, { node: "c" });
  });
  await world.pass(60);
  expect(await world.says()).toBe("running");
});

test("nothing is written while the public addresses answer as before", async () => {
  const world = await start(["b", "c"]);
  world.proxy = (errand) => (errand.address === outer.c ? onlyInside(errand) : { status: 200 });
  await world.pass(90);
  const revision = async () => (await world.objects.list({ kind: "Node" })).revision;
  const before = await revision();
  await world.pass(120);
  expect(await revision()).toBe(before);
});

test.for(Object.values(outer))("an app is failing while only the proxy at %s does not reach it", async (broken) => {
  const world = await start(["b", "c"]);
  world.proxy = ({ address }) => ({ status: address === broken ? 502 : 200 });
  await world.pass(70);
  expect(await world.says()).toBe(
    `failing, service: some visitors fail, at ${broken}: the proxy does not reach web, and answers 502`,
  );
  world.proxy = () => ({ status: 200 });
  await world.pass(15);
  expect(await world.says()).toBe("up");
});

test("an app is not up if no node has ever reached its second address", async () => {
  const world = await start(["b", "c"], (one) => {
    one.proxy = (errand) => (errand.address === outer.c ? onlyInside(errand) : { status: 200 });
  });
  expect(await world.says()).toBe("running");
});

test("an app is failing without one of its two public machines, until that is marked as taking no visitors", async () => {
  const world = await start(["b", "c"]);
  world.change(() => (world.member("c").isAlive = false));
  await world.ingress("web", { ip: outer.b });
  world.change(() => (world.leader = "b"));
  await world.pass(30);
  expect(await world.says()).toBe(
    `failing, address: some visitors may fail: ${outer.c} leads to c, which does not answer. If it stays away, remove its DNS records`,
  );
  await putNode(world, "c", { "node.kubernetes.io/exclude-from-external-load-balancers": "" });
  await world.pass(10);
  expect(await world.says()).toBe("up");
});

test("an app stays up without a public machine whose address no Ingress has had", async () => {
  const world = await start(["b"], (one) => putNode(one, "c"));
  world.change(() => (world.member("c").isAlive = false));
  await world.pass(70);
  expect(await world.says()).toBe("up");
});

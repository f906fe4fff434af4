import { describe, expect, test } from "vitest";
import type { Reply } from "../src/visit/request.ts";
import { address, crashing, goNotFound, World } from "./world.ts";

const web = () => World.start((world) => world.webApp());
const tls = { tls: [{ hosts: ["web.example.org"], secretName: "web" }] };
const certificate = { fitsHost: true, fromMs: 0, untilMs: Date.UTC(2028, 0, 1) };

describe("an app that answers", () => {
  test.for<[string, Reply, Reply]>([
    ["200", { status: 200 }, { status: 200 }],
    ["a redirect", { status: 302 }, { status: 302 }],
    ["401", { status: 401 }, { status: 401 }],
    ["a 404 of its own", { status: 404, digest: "own" }, { status: 404, digest: "own" }],
    ["the same 404 as the proxy", goNotFound, goNotFound],
  ])("with %s is up", async ([, proxy, pod]) => {
    const world = await World.start(async (one) => {
      Object.assign(one, { proxy: () => proxy, pod: () => pod });
      await one.webApp();
    });
    expect(await world.app("web")).toMatchObject({
      state: "up",
      urls: [{ url: "http://web.example.org", address }],
      unchecked: [],
    });
  });

  test("is asked about once a minute, from a machine that does not hold the address, and nothing is committed", async () => {
    const world = await web();
    const revision = world.catalog.revision();
    world.errands.length = 0;
    await world.pass(450);
    expect(world.errands).toHaveLength(10);
    expect(world.errands[0]).toMatchObject({
      from: "b",
      to: "proxy",
      address,
      port: 80,
      host: "web.example.org",
      path: "/",
    });
    expect(world.catalog.revision()).toBe(revision);
  });

  test("stays up through one failed request, and if only one machine cannot connect", async () => {
    const world = await web();
    const replies = [{ status: 500 }];
    world.proxy = () => replies.pop() ?? { status: 200 };
    await world.pass(90);
    world.proxy = (_errand, from) => (from === "b" ? { failure: "unreachable" } : { status: 200 });
    await world.pass(120);
    expect((await world.app("web", { details: true }))?.history).toMatchObject([{ state: "up" }]);
  });

  test("is asked over HTTPS if the proxy only redirects there", async () => {
    const world = await web();
    world.proxy = ({ isTls }) => (isTls ? { status: 503 } : { status: 302, redirectsToTls: true });
    await world.pass(60);
    expect(await world.says()).toMatch(/^down/);
  });
});

describe("the first broken link is known within 90 s", () => {
  const replies =
    (proxy: Reply, pod: Reply = { status: 200 }) =>
    (world: World) =>
      Object.assign(world, { proxy: () => proxy, pod: () => pod });
  const withTls = (served: object) => async (world: World) => {
    world.proxy = () => ({ status: 200, certificate: { ...certificate, ...served } });
    await world.ingress("web", { spec: tls });
  };
  test.for<[string, (world: World) => unknown]>([
    [`address: ${address} accepts no connection on port 80`, replies({ failure: "unreachable" })],
    [
      `address: no machine holds ${address}. To see why, run: revoada address list`,
      (world) => (replies({ failure: "unreachable" })(world).floating = { address, users: [] }),
    ],
    [
      `address: no visitor reaches ${address}: move the pool`,
      (world) => (world.floating = { address, users: [], remedy: "move the pool" }),
    ],
    [
      `address: no Service has the address ${address} any more`,
      (world) => (world.floating = { address: "192.0.2.101", users: [] }),
    ],
    ["proxy: the ingress controller has no address any more", (world) => world.ingress("web", { ip: "" })],
    [`proxy: no proxy listens at ${address}:80`, replies({ failure: "refused" })],
    ["proxy: the proxy has no route to web.example.org/, and answers 404", replies(goNotFound)],
    [
      "proxy: there is no IngressClass nginx",
      (world) => world.ingress("web", { ip: "", spec: { ingressClassName: "nginx" } }),
    ],
    [
      "certificate: the certificate for web.example.org expired on 2026-12-31",
      withTls({ untilMs: Date.UTC(2026, 11, 31) }),
    ],
    ["certificate: the proxy has no certificate for web.example.org", withTls({ fitsHost: false })],
    [
      "service: there is no Service web",
      (world) => replies(goNotFound)(world).delete({ kind: "Service", name: "web" }),
    ],
    [
      "service: the Service web has no port 80",
      (world) => replies(goNotFound)(world).service("web", { ports: [{ port: 81 }] }),
    ],
    [
      "service: the Service web selects no pod",
      (world) => replies({ status: 503 })(world).delete({ kind: "Deployment", name: "web" }),
    ],
    ["service: the proxy does not reach web, and answers 502", replies({ status: 502 })],
    ["pod: web answers 500", replies({ status: 500 }, { status: 500 })],
    [
      "pod: web does not listen on the port of its Service, or only on 127.0.0.1",
      replies({ status: 502 }, { failure: "refused" }),
    ],
    ["pod: web takes the request and does not answer", replies({ failure: "timeout" }, { failure: "timeout" })],
    ["pod: web exits with 1", (world) => replies({ status: 503 })(world).podOf("web", crashing(1))],
    // A login in front of it answers for it.
    ["pod: web exits with 2", (world) => replies({ status: 401 })(world).podOf("web", crashing(2))],
  ])("%s", async ([expected, breakIt]) => {
    const world = await web();
    // Just after a round.
    await world.pass(36);
    await breakIt(world);
    await world.pass(88);
    expect(await world.says()).toBe(`down, ${expected}`);
  });
});

test("the holder's own answer does not hide that no other machine gets through", async () => {
  const world = await World.start(async (one) => {
    one.member("c").facts.delete("apps");
    await one.webApp();
  });
  world.proxy = (_errand, from) => (from === "a" ? { status: 200 } : { failure: "unreachable" });
  await world.pass(90);
  expect(await world.app("web")).toMatchObject({
    state: "down",
    fault: { link: "address", cause: `address/${address}` },
  });
});

test("an app of which every other request fails is failing, and is up once they have stopped failing", async () => {
  const world = await web();
  let count = 0;
  world.proxy = () => ({ status: (count += 1) % 2 === 0 ? 200 : 500 });
  await world.pass(90);
  expect(await world.says()).toBe("failing, pod: some requests fail: web answers 500");
  world.proxy = () => ({ status: 200 });
  await world.pass(50);
  expect(await world.says()).toBe("up");
});

test("an app is up as soon as it answers after each of several updates in a row", async () => {
  const world = await web();
  for (let update = 1; update <= 4; update += 1) {
    const metadata = { creationTimestamp: world.now };
    world.proxy = () => ({ status: 503 });
    await world.podOf("web", { ready: false }, { metadata });
    await world.pass(8);
    world.proxy = () => ({ status: 200 });
    await world.podOf("web", {}, { metadata });
    await world.pass(8);
    expect(await world.says(), `after update ${update}`).toBe("up");
  }
  let count = 0;
  world.proxy = () => ({ status: (count += 1) % 2 === 0 ? 200 : 500 });
  await world.pass(60);
  expect(await world.says()).toBe("failing, pod: some requests fail: web answers 500");
});

test("a second Ingress for the same host and path is reported", async () => {
  const world = await web();
  await world.ingress("web", { namespace: "other" });
  await world.pass(15);
  expect(await world.says()).toBe("failing, proxy: another Ingress also takes the requests for http://web.example.org");
});

test("an Ingress stays with its app when its Service is deleted", async () => {
  const world = await World.start(async (one) => {
    await one.deployment("shop");
    await one.podOf("shop");
    await one.service("front", { selector: { app: "shop" } });
    await one.ingress("www", { service: "front" });
  });
  world.proxy = () => goNotFound;
  await world.delete({ kind: "Service", name: "front" });
  await world.pass(15);
  expect((await world.report()).apps).toMatchObject([{ name: "shop", state: "down" }]);
});

describe("an app that is not asked is never up", () => {
  test.for<[string, Parameters<World["ingress"]>[1]]>([
    ["its check is turned off", { annotations: { "apps.revoada.dev/check": "off" } }],
    ["must be off, or a path that begins with /", { annotations: { "apps.revoada.dev/check": "http://example.org" } }],
    ["its path is a pattern", { path: "/api(/|$)(.*)" }],
    ["203.0.113.7 is not an address of the cluster", { ip: "203.0.113.7" }],
    ["lb.example.org is not an address of the cluster", { ip: "lb.example.org" }],
    ["no ingress controller has given it an address", { ip: "" }],
  ])("%s", async ([why, ingress]) => {
    const world = await World.start(async (one) => {
      await one.webApp();
      await one.ingress("web", ingress);
    });
    expect(await world.app("web")).toMatchObject({ state: "running", unchecked: [expect.stringContaining(why)] });
    expect(world.errands).toEqual([]);
  });
});

test("an annotation sets the path", async () => {
  const world = await web();
  world.proxy = ({ path }) => ({ status: path === "/health?deep" ? 500 : 200 });
  await world.ingress("web", { annotations: { "apps.revoada.dev/check": "/health?deep" } });
  await world.pass(10);
  expect(await world.says()).toMatch(/^down/);
});

test("with automatic HTTPS off, the proxy's own certificate is a note and no fault", async () => {
  const world = await web();
  world.proxy = () => ({ status: 200, certificate: { ...certificate, fitsHost: false } });
  await world.ingress("web", { spec: tls, annotations: { "kubernetes.io/tls-acme": "true" } });
  await world.pass(10);
  expect(await world.app("web")).toMatchObject({ state: "up", unchecked: [expect.stringContaining("browsers warn")] });
  // As from cert-manager, which reads the same annotation.
  world.proxy = () => ({ status: 200, certificate: { ...certificate, untilMs: 0 } });
  await world.pass(60);
  expect(await world.says()).toMatch(/^down, certificate/);
});

test("a published port gets no connection, and is down when its address answers no probe", async () => {
  const world = await World.start(async (one) => {
    await one.deployment("ssh");
    await one.podOf("ssh");
    await one.service("ssh", { type: "LoadBalancer" }, {}, { loadBalancer: { ingress: [{ ip: address }] } });
  });
  expect(await world.says("ssh")).toBe("running");
  world.floating = { ...world.floating, isUnreachable: true };
  await world.pass(25);
  expect(await world.says("ssh")).toBe(`down, address: ${address} does not answer on a`);
  expect(world.errands).toEqual([]);
});

test("a question that asks gets the result of a new request, or unknown if that is late", async () => {
  const world = await web();
  world.proxy = () => ({ status: 500 });
  expect(await world.app("web", { ask: ["default/web"] })).toMatchObject({ state: "down" });
  world.proxy = () => ({ status: 200 });
  expect(await world.app("web", { ask: "all" })).toMatchObject({ state: "up" });
  world.proxy = () => ({ failure: "timeout" });
  expect(await world.app("web", { ask: "all", waitMs: 3_000 })).toMatchObject({ state: "unknown" });
});

test("a 400 is no proof of an answer, and an outage for an app that had another", async () => {
  const world = await web();
  world.proxy = () => ({ status: 400 });
  await world.webApp("api");
  await world.pass(60);
  expect(await world.says()).toBe("down, pod: web answers 400");
  expect(await world.app("api")).toMatchObject({ state: "running", unchecked: [expect.stringContaining("400")] });
});

test("a hundred apps behind a silent address are all down within 90 s", async () => {
  const world = await World.start(async (one) => {
    for (let count = 0; count < 100; count += 1) await one.webApp(`web${count}`);
  });
  await world.pass(36);
  world.proxy = () => ({ failure: "unreachable" });
  await world.pass(88);
  expect(new Set((await world.report()).apps.map(({ state }) => state))).toEqual(new Set(["down"]));
});

test.for<[string, number, string]>([
  ["203.0.113.0/24", 443, "running"],
  ["192.0.2.0/24", 443, "down"],
  ["203.0.113.0/24", 22, "down"],
])("with source ranges %s on port %d, an app whose address is silent is %s", async ([range, port, state]) => {
  const world = await web();
  const spec = { loadBalancerSourceRanges: [range], ports: [{ port }] };
  await world.service("proxy", spec, {}, { loadBalancer: { ingress: [{ ip: address }] } });
  world.proxy = () => ({ failure: "unreachable" });
  await world.pass(90);
  expect(await world.app("web")).toMatchObject({ state });
});

const metricsWith = (availableBytes: number) =>
  Object.entries({ capacity_bytes: 2 ** 30, available_bytes: availableBytes })
    .map(([name, value]) => `kubelet_volume_stats_${name}{namespace="default",persistentvolumeclaim="data"} ${value}\n`)
    .join("");

test("an app whose volume is full is failing, also under a new leader, and down if it answers 500", async () => {
  const world = await web();
  world.metrics = metricsWith(4096);
  await world.pass(60);
  expect(await world.says()).toBe("failing, volume: the volume data is full");
  world.change(() => (world.leader = "b"));
  await world.pass(15);
  world.proxy = () => ({ status: 500 });
  await world.pass(60);
  expect(await world.says()).toBe("down, volume: the volume data is full");
  Object.assign(world, { metrics: metricsWith(2 ** 29), proxy: () => ({ status: 200 }) });
  await world.pass(50);
  const history = (await world.app("web", { details: true }))?.history?.map(({ state }) => state);
  expect([history?.slice(0, 3), history?.at(-1)]).toEqual([["up", "failing", "down"], "up"]);
});

test("an app whose full volume was cleaned is up again without waiting for the next round", async () => {
  const world = await web();
  world.metrics = metricsWith(4096);
  await world.pass(60);
  expect(await world.says()).toContain("is full");
  world.metrics = metricsWith(2 ** 29);
  await world.pass(15);
  expect(await world.app("web")).toMatchObject({ state: "up" });
});

test("an ingress controller that crashes has the cause of the apps behind it", async () => {
  const world = await web();
  await world.deployment("traefik");
  await world.service("traefik", { type: "LoadBalancer" }, {}, { loadBalancer: { ingress: [{ ip: address }] } });
  await world.podOf("traefik", crashing(1));
  world.proxy = () => ({ failure: "refused" });
  await world.pass(20);
  expect((await world.report()).apps.map(({ fault }) => fault?.cause)).toEqual(["proxy", "proxy"]);
});

test("a crash stays the reason while the program starts again", async () => {
  const world = await web();
  Object.assign(world, { proxy: () => ({ status: 502 }), pod: () => ({ failure: "refused" }) });
  await world.podOf("web", crashing(1));
  await world.pass(60);
  await world.podOf("web");
  await world.pass(10);
  expect(await world.says()).toBe("down, pod: web exits with 1");
  await world.pass(15);
  expect(await world.says()).toContain("does not listen");
});

test("a 404 for the path of an annotation is no answer", async () => {
  const world = await web();
  world.proxy = () => ({ status: 404, digest: "own" });
  await world.ingress("web", { annotations: { "apps.revoada.dev/check": "/helth" } });
  await world.pass(10);
  expect(await world.app("web")).toMatchObject({
    state: "running",
    unchecked: [expect.stringContaining("no page /helth")],
  });
});

test("an answer through a node's own rules does not count while no machine holds the address", async () => {
  const world = await web();
  world.hasLeftSubnet = true;
  await world.pass(60);
  expect(await world.says()).toBe("up");
  world.floating = { ...world.floating, holder: undefined };
  await world.pass(60);
  expect(await world.says()).toBe(`down, address: no machine holds ${address}. To see why, run: revoada address list`);
});

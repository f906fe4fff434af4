import { enabledRef, ownerOfHost } from "@revoada/https";
import { expect, test } from "vitest";
import { Commands } from "../src/commands.ts";
import { mapAt } from "../src/objects/values.ts";
import { ingressIn, secretIn, World } from "./world.ts";

const host = "shop.example.org";
const rejected = { message: "unauthorized", isOrdered: true };

async function withCertificate(name = host): Promise<World> {
  const world = await World.start();
  await world.ask("shop", name);
  await world.pass();
  expect(await world.status("shop")).toMatchObject({ state: "issued" });
  return world;
}

async function duringOrder(): Promise<World> {
  const world = await World.start();
  await world.ask("shop", host);
  await world.pass(2);
  expect(await world.status("shop")).toMatchObject({ state: "pending" });
  return world;
}

test("nothing is written until a renewal, which keeps what users have added", async () => {
  const world = await withCertificate();
  const first = await world.secret("shop");
  await world.put(secretIn("shop"), { ...first, data: { ...mapAt(first, "data"), extra: "eA==" } });
  const revision = world.objects.revision();
  await world.skipDays(59);
  expect(world.objects.revision()).toBe(revision);
  await world.skipDays(1);
  expect(world.orders).toHaveLength(2);
  const data = mapAt(await world.secret("shop"), "data");
  expect(data).not.toMatchObject(mapAt(first, "data"));
  expect(data).toHaveProperty("extra");
});

test("an Ingress that is created again uses its earlier certificate", async () => {
  const world = await withCertificate();
  await world.delete(ingressIn("shop"));
  await world.skipDays(10);
  await world.ask("shop", host);
  await world.pass();
  expect(await world.status("shop")).toMatchObject({ state: "issued" });
  expect(world.orders).toHaveLength(1);
});

test("a restored Secret with an expired certificate is renewed at once", async () => {
  const world = await withCertificate();
  const old = await world.secret("shop");
  await world.skipDays(100);
  await world.put(secretIn("shop"), { ...old });
  await world.pass();
  expect(world.orders).toHaveLength(3);
});

test("an order that a crash interrupts counts, also for another master and namespace", async () => {
  const world = await duringOrder();
  world.a.end.abort();
  await world.delete(ingressIn("shop"));
  await world.ask("moved", host);
  await world.pass(50);
  expect(world.orders).toHaveLength(1);
  await world.pass(30);
  expect(world.orders.map(({ by }) => by)).toEqual(["a", "b"]);
});

test("a master that has lost its lease stores nothing", async () => {
  const world = await duringOrder();
  await world.leases.revoke(world.leases.held?.lease);
  await world.pass(30);
  expect(await world.secret("shop")).toBeUndefined();
});

test("retry ends the back-off, but not the limit", async () => {
  const world = await duringOrder();
  for (const master of [world.a, world.b]) master.failure = rejected;
  for (let round = 0; round < 7; round += 1) {
    await world.pass(15);
    await new Commands(world.hostOf(world.a)).retry({ host });
  }
  expect(world.orders).toHaveLength(4);
  expect(await world.status("shop")).toMatchObject({
    state: "failing",
    message: expect.stringMatching(/^unauthorized; .* 4 orders/),
    nextTry: expect.stringContaining("T01:00"),
  });
});

test("a master whose attempts keep failing lets another try", async () => {
  const world = await duringOrder();
  world.a.failure = { message: "no route", isOrdered: false };
  await world.pass(90);
  expect(world.orders.map(({ by }) => by)).toEqual(["a", "a", "b"]);
});

test("a missing lego fails health only if all masters lack it", async () => {
  const world = await World.start();
  for (const master of [world.a, world.b]) master.obstacle = "no lego";
  await world.ask("shop", host);
  await world.pass();
  expect(await world.status("shop")).toMatchObject({ state: "failing", message: "no lego" });
  expect(world.a.running?.problems()[0]).toMatchObject({ message: "no lego", failsHealth: true });
  world.b.obstacle = undefined;
  await world.pass(150);
  expect(world.orders).toMatchObject([{ by: "b" }]);
  expect(world.a.running?.problems()).toMatchObject([{ message: "no lego", failsHealth: false }]);
});

test("a late renewal fails health even if no master tries", async () => {
  const world = await withCertificate();
  await world.leases.grant({ duty: "revoada.https", holder: "stuck" });
  await world.skipDays(60.1);
  expect(world.b.running?.problems()).toMatchObject([{ failsHealth: true }]);
});

test("a restricted node has no commands", async () => {
  const world = await World.start();
  expect(() => new Commands(world.hostOf(world.a, { limitedTo: "worker" }))).toThrow("manage automatic HTTPS");
});

test.for([
  [host, host],
  [host, "SHOP.example.org."],
  [host, "*.example.org"],
  ["*.example.org", host],
] as const)("the owner of %s keeps it when an older Ingress changes to %s", async ([owned, wanted]) => {
  const world = await World.start();
  await world.put(ingressIn("a"), {});
  await world.ask("shop", owned);
  await world.pass();
  await world.ask("a", wanted);
  world.boot(world.a);
  await world.skipDays(61);
  expect(await world.status("a")).toMatchObject({ state: "refused" });
  expect(await world.secret("a")).toBeUndefined();
  expect(world.orders).toMatchObject([{ names: [owned] }, { names: [owned] }]);
});

test.for([host, "*.example.org"])("%s is refused while another namespace serves the host without TLS", async (name) => {
  const world = await World.start();
  await world.put(ingressIn("shop"), { spec: { rules: [{ host: "Shop.Example.org" }] } });
  await world.ask("other", name);
  await world.pass();
  expect((await world.status("other"))?.message).toContain("the Ingress shop/web");
  expect(world.orders).toEqual([]);
});

test("a host is free once its Ingress and its Secret are gone", async () => {
  const world = await withCertificate();
  await world.delete(ingressIn("shop"));
  await world.ask("other", host);
  await world.pass();
  expect((await world.status("other"))?.message).toMatch(/the Secret shop\/tls.*kubectl -n shop delete secret tls$/);
  await world.delete(secretIn("shop"));
  await world.pass();
  expect(await world.status("other")).toMatchObject({ state: "issued" });
});

test("a host whose Secret is moved changes its owner without an order", async () => {
  const world = await withCertificate();
  const marker = async () => mapAt((await world.objects.get(enabledRef))?.value, "data") as Record<string, string>;
  await world.delete(ingressIn("shop"));
  await world.ask("other", host);
  await world.put(secretIn("other"), { ...(await world.secret("shop")) });
  await world.pass();
  expect(await world.status("other")).toMatchObject({ state: "refused" });
  expect(ownerOfHost(await marker(), host)).toBe("shop");
  await world.delete(secretIn("shop"));
  await world.pass(1);
  expect(await world.status("other")).toMatchObject({ state: "issued" });
  expect(ownerOfHost(await marker(), host)).toBe("other");
  expect(JSON.stringify(await marker())).not.toContain(host);
  expect(world.orders).toHaveLength(1);
});

test("a namespace that gives a host up during the order does not get its key", async () => {
  const world = await duringOrder();
  await world.ask("shop", "new.example.org");
  await world.pass(10);
  expect(world.orders).toHaveLength(2);
  expect(await world.secret("shop")).toBeUndefined();
});

test.for([
  ["during an order", duringOrder],
  ["over the service's own", withCertificate],
] as const)("a certificate that a user stores %s stays", async ([, start]) => {
  const world = await start();
  const own = { ...(await world.secret("shop")), data: { "tls.crt": btoa("mine") } };
  await world.put(secretIn("shop"), own);
  await world.skipDays(100);
  expect(await world.secret("shop")).toEqual(own);
  expect(await world.status("shop")).toMatchObject({ state: "refused" });
});

test("cert-manager's Ingresses are left alone", async () => {
  const world = await World.start();
  await world.ask("shop", host, { "cert-manager.io/cluster-issuer": "acme" });
  await world.put(secretIn("blog"), { metadata: { annotations: { "cert-manager.io/certificate-name": "tls" } } });
  await world.ask("blog", "blog.example.org");
  const revision = world.objects.revision();
  await world.pass();
  expect(world.objects.revision()).toBe(revision);
});

test.for([
  5,
  { tls: [null] },
  { tls: [{ hosts: [7], secretName: "tls" }] },
  { tls: [{ hosts: [host], secretName: "a/b" }] },
])("the spec %j is refused, and holds up no other", async (spec) => {
  const world = await World.start();
  await world.put(ingressIn("bad"), { metadata: { annotations: { "kubernetes.io/tls-acme": true } }, spec });
  await world.ask("blog", "blog.example.org");
  await world.pass();
  expect(await world.status("bad")).toMatchObject({ state: "refused" });
  expect(await world.status("blog")).toMatchObject({ state: "issued" });
});

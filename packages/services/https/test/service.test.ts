import { privateKey } from "@revoada/fabric/objects";
import { expect, test } from "vitest";
import { disableHttps, enableHttps, httpsStatus } from "../src/methods.ts";
import { parameters, World } from "./world.ts";

test("an order outlasts five minutes without a quorum, and is not repeated", async () => {
  const world = await World.start();
  await world.ask("shop", "shop.example.org");
  await world.pass(3);
  expect(world.orders).toHaveLength(1);
  world.cluster.setQuorum(false);
  await world.pass(300);
  world.cluster.setQuorum(true);
  await world.pass(60);
  expect([world.orders.length, (await world.status("shop"))?.state]).toEqual([1, "issued"]);
});

test("the settings are stored as 0.6.0 reads them", async () => {
  const world = await World.start();
  const entry = await world.cluster.catalog.get(privateKey("https", Buffer.from("settings")));
  expect(Buffer.from(entry!.value).toString()).toBe(
    '{"version":1,"value":{"server":"https://127.0.0.1/dir","email":"me@example.org","dns":"exec","skipsPropagationCheck":false,"resolvers":[],"domains":[],"challengePort":10054}}',
  );
});

test("after disable, no master works or holds the lease", async () => {
  const world = await World.start();
  expect(await httpsStatus.call(world.b.control)).toMatchObject({ issuer: "a" });
  await disableHttps.call(world.b.control);
  await world.pass(5);
  expect([world.a.statuses(), world.b.statuses(), world.a.host.catalog.leases.duties()]).toEqual([[], [], []]);
  expect(world.a.facts.get("https")).toBe("idle");
});

test("the refusal of malformed variables does not quote them", async () => {
  const world = await World.start();
  const refusal = enableHttps.call(world.a.control, { ...parameters, variables: "TOKEN=hunter2" as never });
  await expect(refusal).rejects.toThrow(/^https.enable.variables: expected Object$/);
});

import { randomBytes } from "node:crypto";
import type { CatalogObject } from "@revoada/fabric";
import { privateCatalog } from "@revoada/fabric/objects";
import { afterDeletion, type Node } from "@revoada/workload/internal/objects";
import { type KubernetesObject, objectOf } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { digestOf } from "./fake-agent.ts";
import { claim } from "./fake-pool.ts";
import { job, namespace, own, record, secret, service } from "./project.ts";
import { World } from "./world.ts";

const hourly = { reason: "schedule" } as const;

async function withPool(...objects: readonly KubernetesObject[]): Promise<World> {
  const world = await World.start(record(), ...claim("pool"), ...objects);
  await world.pool.create();
  await world.settle();
  return world;
}

const obstacles = async (world: World) => (await world.history())?.points.map(({ obstacle }) => obstacle);

test("a point that the pool takes by itself gets the images that ran", async () => {
  const world = await withPool(service("web"));
  await world.pool.add(hourly);
  await world.settle();
  expect(await world.history()).toEqual({
    claim: "data",
    points: [
      { number: 1, atMs: expect.any(Number), ...hourly, images: { web: `example.org/web:latest${digestOf(1)}` } },
    ],
  });
});

test.for([
  ["volume-0-1", true],
  ["the uid of a request", undefined],
] as const)("the history tells whether the rollback %s was of the files alone", async ([id, isFilesOnly]) => {
  const world = await withPool(service("web"));
  const to = await world.take();
  await world.pool
    .histories(world.objects)
    .rollBack?.({ namespace: "shop", name: "data" }, { id, to }, new AbortController().signal);
  await world.settle();
  expect((await world.history())?.lastRollback).toEqual({ atMs: expect.any(Number), to, undo: 2, isFilesOnly });
});

test("a migration that ends between a snapshot and its record is not done at that point", async () => {
  const world = await withPool(service("web"));
  const atMs = world.clock.wallMs();
  await world.settle(100);
  await world.apply(job("migrate", "v2"));
  await world.settle();
  await world.pool.add(hourly, atMs);
  await world.settle();
  expect(Object.keys((await world.history())?.points[0]?.images ?? {})).toEqual(["web"]);
});

test("a point that no leader saw is known only if the project has not changed around it", async () => {
  const world = await withPool(service("web"));
  await world.take();
  for (const change of [[], [service("web", { version: "v2" })]]) {
    world.kill();
    await world.pool.add(hourly);
    await world.apply(...change);
    await world.settle();
    world.elect();
    await world.settle();
  }
  expect(await obstacles(world)).toEqual([undefined, undefined, expect.stringContaining("no leader saw")]);
  expect(await world.rollBack(3)).toMatchObject({ phase: "Failed", code: "HISTORY_REFUSED" });
});

test("points share unchanged objects, which are all under the encrypted prefix, and the last user deletes each", async () => {
  const world = await withPool(service("web"), secret("old", "the first password"));
  const count = async () => (await world.keys()).filter((key) => key.startsWith("secret/")).length;
  await world.take();
  await world.take();
  expect(await count()).toBe(3);
  await world.remove(secret("old", ""));
  await world.apply(secret("new", randomBytes(700_000).toString("latin1").slice(0, 450_000)));
  await world.take();
  await world.pool.drop(1);
  await world.settle();
  expect(await count()).toBe(4);
  await world.pool.drop(2);
  await world.settle();
  expect(await count()).toBe(3);
  const plain = await privateCatalog(world.memory, "history").range({
    start: Buffer.from(""),
    end: Buffer.from("secret/"),
  });
  expect(plain.entries.map(({ value }) => value.length < 2_000)).toEqual([true]);
});

test("a point tells where the services had their volumes, if that has changed", async () => {
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data" } }];
  const world = await withPool();
  for (const subPath of ["one", "one", "two"]) {
    const containers = [{ name: "web", image: "web", volumeMounts: [{ name: "data", mountPath: "/srv", subPath }] }];
    await world.apply(service("web", { pod: { containers, volumes } }));
    await world.take();
  }
  const mounts = (await world.history())?.points.map((point) => point.mounts);
  expect(mounts).toEqual([{ "web:/srv": "data/one" }, undefined, { "web:/srv": "data/two" }]);
});

test("the nodes are asked to keep the images of the points", async () => {
  const world = await withPool(service("web"));
  await world.take();
  expect(await world.list("ImageHold")).toMatchObject([{ spec: { claim: "data", images: [{ digest: digestOf(1) }] } }]);
});

test("without a claim, a node that has an image of a point keeps it as long as the project exists", async () => {
  const world = await World.start(record(), service("web"));
  const node = async () => objectOf((await world.objects.get({ kind: "Node", name: "attic" })) as CatalogObject);
  const wanted = async () => (await node()).metadata.annotations?.["revoada.dev/wanted-images"] ?? "";
  await world.take();
  await world.remove(service("web"));
  expect(await wanted()).toBe("");
  const { status, ...rest } = (await node()) as Node;
  const images = [{ names: [`example.org/web${digestOf(1)}`] }];
  await world.apply({ ...rest, status: { ...status, images } } as Node);
  await world.settle();
  expect(await wanted()).toContain(digestOf(1));
  await world.remove(record());
  expect(await wanted()).toBe("");
});

test("nothing is written while nothing changes", async () => {
  const world = await withPool(service("web"));
  await world.take();
  const { writes } = world;
  await world.settle(600_000);
  world.elect();
  await world.settle();
  expect(world.writes).toBe(writes);
});

test("a new project of the same name starts without a history, with a claim or without", async () => {
  for (const claims of [[], claim("pool")]) {
    const world = await World.start(record(), service("web"), ...claims);
    await world.pool.create();
    await world.take();
    world.kill();
    await world.remove(record(), ...claims);
    await world.apply(record());
    world.elect();
    await world.settle();
    expect([await world.history(), await world.keys()]).toEqual([{ points: [] }, []]);
  }
});

test("the points of another pool have none of the objects of the former one", async () => {
  const world = await withPool(service("web"));
  const { atMs } = await world.pool.add(hourly);
  await world.settle();
  world.kill();
  await world.pool.create("restored");
  await world.pool.add(hourly, atMs);
  await world.apply(...claim("restored"));
  await world.settle();
  world.elect();
  await world.settle();
  expect([await obstacles(world), await world.keys()]).toEqual([[expect.any(String)], []]);
});

test("a namespace that is deleted takes its points with it", async () => {
  const world = await World.start(record(), service("web"));
  await world.take();
  await world.apply(
    afterDeletion({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } }, 0) as KubernetesObject,
  );
  await world.settle(10_000);
  expect([await world.keys(), await world.objects.get({ kind: "Namespace", name: namespace })]).toEqual([
    [],
    undefined,
  ]);
});

test("a local claim has no history, and says where else to look", async () => {
  const world = await World.start(record(), ...claim());
  expect((await world.history())?.absence).toMatch(/revoada backup list.*revoada compose up/);
  const status = await world.outcome(await world.submit({ action: "take", reason: "manual" }));
  expect(status).toMatchObject({ phase: "Failed", code: "HISTORY_REFUSED", message: (await world.history())?.absence });
});

test("a claim that names the volume of another gets none of its history", async () => {
  const [, volume] = claim("pool");
  const world = await World.start(record(), own("v1", "PersistentVolumeClaim", "data", { spec: { volumeName: "pv" } }));
  await world.pool.create();
  await world.pool.add(hourly);
  await world.apply(volume as KubernetesObject, record());
  await world.settle();
  expect(await world.history()).toEqual({ points: [], absence: "the claim data has no data yet" });
});

test("an edited AppHistory is written again, and its points cannot be used", async () => {
  const world = await World.start(record(), service("web"));
  const status = { points: [{ number: 7, atMs: 0, reason: "manual", images: {} }] };
  await world.apply(own("history.revoada.dev/v1", "AppHistory", namespace, { status }));
  expect(await world.rollBack(7)).toMatchObject({ phase: "Failed", code: "HISTORY_NO_POINT" });
  expect(await world.history()).toEqual({ points: [] });
});

test("an object that is too large to be kept is named, and holds up no request", async () => {
  const world = await withPool();
  await world.take();
  await world.apply(
    own("v1", "ConfigMap", "large", { binaryData: { file: randomBytes(1_200_000).toString("base64") } }),
  );
  await world.take();
  expect(await obstacles(world)).toEqual([undefined, expect.stringContaining("ConfigMap large takes over 1 MiB")]);
  expect((await world.rollBack(1))?.message).toContain("could not be undone");
});

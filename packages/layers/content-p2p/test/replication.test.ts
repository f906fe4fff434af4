import { gossipRouter, type ClusterContent } from "@revoada/content-p2p/cluster";
import { FabricError, type ContentHash, type MembershipView } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { expect, test } from "vitest";
import { digestOf, imageOf, testCluster } from "./cluster-kit.ts";
import { bytesOf, code, idOf } from "./kit.ts";

const patiently = { timeout: 10_000 };

async function addFile({ blobs, files }: ClusterContent, name: string, seed = 0): Promise<ContentHash> {
  const hash = await blobs.put([bytesOf(100_000, seed)]);
  return (await files.set(name, { hash, size: 100_000 })).hash;
}

test("nodes that all collect at once leave one copy of a file in each zone", async () => {
  const { nodes, first, holders, collect } = await testCluster("aaaabc");
  const hash = await addFile(first, "data");
  await Promise.all(nodes.map(({ blobs }) => blobs.fetch(hash)));
  const zones = () => collect().then(() => holders(hash).map(({ member }) => member.zone));
  await expect.poll(zones, patiently).toEqual(["a", "b", "c"]);
});

test("a repair replaces the copies of dead nodes", async () => {
  const { first, holders } = await testCluster("aaaaaa");
  const hash = await addFile(first, "data");
  const [survivor, ...others] = holders(hash);
  for (const node of others) node.kill();
  expect(await survivor!.repair()).toBe(0);
  expect(holders(hash).length).toBeGreaterThanOrEqual(3);
});

test("a file is added with a majority of its copies, and refused with fewer", async () => {
  const { nodes, first, last } = await testCluster("aaa");
  last.kill();
  await addFile(first, "two copies");
  nodes[1]!.kill();
  await expect(addFile(first, "one copy", 1)).rejects.toMatchObject(code("CONTENT_UNDER_REPLICATED"));
  expect((await first.files.list()).map(({ name }) => name)).toEqual(["two copies"]);
});

test("a vote-only node gets values but no files, and its cluster takes files with one other machine left", async () => {
  const { nodes, first, last, holders } = await testCluster("aaa");
  Object.assign(last.member, { isVoteOnly: true });
  expect(holders(await addFile(first, "two copies"))).toEqual(nodes.slice(0, 2));
  expect(last.blobs.list()).toEqual([]);
  await first.values.publish([bytesOf(100)], async () => expect(last.blobs.list()).toHaveLength(1));
  nodes[1]!.kill();
  expect(holders(await addFile(first, "one copy", 1))).toEqual([first]);
});

test("a blob is released when its last name is moved or removed", async () => {
  const { first, holders, collect } = await testCluster("aaa");
  const hash = await addFile(first, "one");
  await addFile(first, "two");
  const replacement = await addFile(first, "one", 1);
  expect(await collect()).toEqual([0, 0, 0]);
  expect([await first.files.remove("two"), await first.files.remove("two")]).toEqual([true, false]);
  await expect
    .poll(() => collect().then(() => [holders(hash).length, holders(replacement).length]), patiently)
    .toEqual([0, 3]);
});

test("copies cannot be collected between their replication and the commit", async () => {
  const { first, collect } = await testCluster("aaa");
  expect(await first.values.publish([bytesOf(100)], collect)).toEqual([0, 0, 0]);
  await expect.poll(() => first.blobs.collect(), patiently).toBe(1);
});

test("a catalog value is copied to the voters, and to another node in place of a dead one", async () => {
  const { nodes, first, holders } = await testCluster("aaaaaaaa");
  const publish = (seed: number) =>
    first.values.publish([bytesOf(100, seed)], async ([blob]) =>
      holders(blob!.hash).map(({ member }) => member.isVoter),
    );
  expect(await publish(1)).toEqual([true, true, true]);
  nodes[1]!.kill();
  expect(await publish(2)).toEqual([true, true, false]);
});

test("an image is pulled from every node after the one that it was pushed to and the quorum are gone", async () => {
  const { nodes, first, catalog } = await testCluster("aaaaa");
  const image = imageOf(1);
  await first.push("app", "v1", image);
  first.kill();
  const get = catalog.get.bind(catalog);
  const noQuorum = new FabricError("RAFT_NO_QUORUM", "no quorum", { retryable: true });
  catalog.get = (key, options) => (options?.consistency === "stale" ? get(key) : Promise.reject(noQuorum));
  for (const { call } of nodes.slice(1)) {
    expect((await call("GET", "/v2/app/manifests/v1")).bytes).toEqual(image.manifest);
    for (const blob of image.blobs)
      expect((await call("GET", `/v2/app/blobs/${digestOf(blob)}`)).bytes.equals(blob)).toBe(true);
  }
});

test("gossip hints name a live node for its latest blobs, in one update per cadence", async () => {
  const keys = new Map<string, string>();
  const members = new Map(["alive", "dead"].map((status, index) => [idOf(index), { id: idOf(index), status, keys }]));
  const due: (() => void)[] = [];
  const router = gossipRouter({
    membership: {
      view: () => ({ self: idOf(9), members }) as unknown as MembershipView,
      set: (key, value) => void keys.set(key, value),
    },
    cadenceMs: 200,
    clock: { ...systemClock(), schedule: (_delayMs, callback) => (due.push(callback), () => {}) },
  });
  const hashOf = (index: number) => idOf(index) as string as ContentHash;
  for (let index = 0; index < 100; index++) router.provide(hashOf(index));
  router.withdraw(hashOf(98));
  expect(due).toHaveLength(1);
  due[0]!();
  const found: unknown[] = [];
  for (const index of [0, 98, 99])
    for await (const node of router.findProviders(hashOf(index), new AbortController())) found.push([index, node]);
  expect(found).toEqual([[99, idOf(0)]]);
});

import { buffer } from "node:stream/consumers";
import { type KeySpace, keySpaceLimits, type SpaceOperation } from "@revoada/fabric";
import { decodeSpaceAnswer, encodeSpaceRequest } from "@revoada/fabric/internal";
import { keySpace } from "@revoada/fabric/key-space";
import { memorySpace, seededRandom } from "@revoada/fabric/memory";
import { expect, test, vi } from "vitest";
import { usesSpaces } from "../src/core/spaces/counters.ts";
import { all, history, put, type Replica, replica as upgradedReplica, write } from "./space-replica.ts";
import { text } from "./support.ts";

/** In a cluster with a member that knows only the first format. */
const replica = (options: { hasFollower?: boolean } = {}): Replica => upgradedReplica({ ...options, hasTrees: false });

test.each([1, 2])(
  "random requests between the cluster's writes and compactions match a space in memory, seed %i",
  async (seed) => {
    const { space, clock, front, writeOwn, store, follower, reader } = replica();
    const model = memorySpace({ clock });
    const random = seededRandom(seed);
    const key = () => random.pick(["a", "a\0", "b", "c", "d"]);
    const range = () => ({ key: text(key()), end: random.pick([undefined, text(""), text(key())]) });
    const step = (): SpaceOperation =>
      random.pick([
        put(key()),
        put(key(), random.pick([1n, -1n])),
        { type: random.pick(["get", "delete"] as const), ...range(), previous: true },
      ]);
    const same = async (call: (one: KeySpace) => Promise<unknown>) => {
      const [actual, expected] = await Promise.all(
        [space, model].map((one) => call(one).catch((error) => error.code ?? error)),
      );
      expect(actual).toEqual(expected);
    };
    let marked = { own: front.revision(), revision: 0 };
    for (let round = 0; round < 250; round++) {
      const id = random.pick([1n, -1n]);
      const steps = random.pick([[step()], [step(), step(), step()]]);
      const keys = range();
      await same((one) => write(one, ...steps));
      await random.pick<() => Promise<unknown>>([
        writeOwn,
        () => same((one) => one.grant({ id, ttlMs: 9e9 })),
        () => same((one) => one.revoke(id)),
        () => same((one) => one.leaseKeys(id)),
        () => same(async (one) => ({ ...(await one.status()), historyBytes: undefined })),
      ])();
      const { revision: newest, compactedRevision } = await model.status();
      const revision = Math.max(1, newest - random.pick([0, 1, 2, 5, 11, 30]));
      await same((one) => one.range({ ...keys, revision }));
      const from = Math.max(revision, compactedRevision + 1);
      await same((one) => history(one, from, keys));
      // A second catalog on the store has no recent changes in memory.
      using cold = reader();
      expect(await history(keySpace(cold, "one", clock), revision, keys)).toEqual(await history(model, revision, keys));
      if (round % 30 < 29) continue;
      await clock.run(front.compact(marked.own));
      model.compact(marked.revision);
      marked = { own: front.revision(), revision: newest };
    }
    for (const tree of store.trees()) expect([...follower.store.range(tree)]).toEqual([...store.range(tree)]);
  },
);

test("a space that was quiet while the cluster compacted is read and watched from its last revision", async () => {
  const { space, writeOwn, compact, store } = replica();
  for (let round = 0; round < 20; round++) await write(space, put("a")).then(writeOwn);
  await compact();
  await write(space, put("a"));
  expect(await history(space, 22)).toMatchObject([{ type: "events", events: [{ previous: { modRevision: 21 } }] }]);
  expect((await space.range({ ...all, revision: 21 })).entries).toMatchObject([{ version: 20 }]);
  expect(await history(space, 21)).toEqual([{ type: "compacted", revision: 21 }]);
  expect([...store.range("catalog/meta")].length).toBeLessThan(7);
});

test("the events of the newest revision outlast compaction, unless they are many or need previous values", async () => {
  const { space, writeOwn, compact } = replica();
  await write(space, put("a"));
  await write(space, put("b"), { type: "delete", key: text("a") })
    .then(writeOwn)
    .then(compact);
  const watch = space.watch({ ...all, fromRevision: 3, signal: new AbortController().signal });
  expect((await watch[Symbol.asyncIterator]().next()).value).toMatchObject({
    revision: 3,
    events: [{ entry: { key: text("b"), modRevision: 3 } }, { type: "delete", key: text("a") }],
  });
  expect(await history(space, 3, { key: text("c") })).toEqual([]);
  expect(await history(space, 3)).toEqual([{ type: "compacted", revision: 3 }]);
  const large = replica();
  await write(large.space, put("a"));
  await write(large.space, ...Array.from({ length: 129 }, (_, index) => put(`${index}`)));
  await large.writeOwn().then(large.compact);
  expect(await history(large.space, 3)).toEqual([{ type: "compacted", revision: 3 }]);
});

test("the keys and leases of a space are apart from the cluster's and from another space's", async () => {
  const { space, front, clock } = replica();
  const other = keySpace(front, "one.two", clock);
  const own = await front.leases.grant({ ttlMs: 5_000 });
  const id = BigInt(own.id);
  await expect(space.keepAlive(id)).rejects.toMatchObject({ code: "CATALOG_LEASE_NOT_FOUND" });
  for (const one of [space, other]) await one.grant({ id, ttlMs: 5_000 }).then(() => write(one, put("a", id)));
  await write(space, { type: "delete", ...all });
  await space.revoke(id);
  expect(await front.leases.list()).toEqual([own]);
  expect(await other.status()).toMatchObject({ revision: 2, leases: 1, bytes: 66 });
});

test("a renewed lease lasts, and an expiry from another term or for an earlier lease of its id is refused", async () => {
  const { space, front, clock } = replica();
  await space.grant({ id: 1n, ttlMs: 1_000 });
  for (const stale of [
    { term: 2, seen: 1 },
    { term: 1, seen: 0 },
  ]) {
    const answer = await front.askSpace!("one", encodeSpaceRequest({ type: "expire", id: 1n, ...stale }));
    expect(() => decodeSpaceAnswer("revision", answer)).toThrow("out of date");
    await clock.advanceAsync(900);
    await space.keepAlive(1n);
  }
  await clock.advanceAsync(1_200);
  expect(await space.status()).toMatchObject({ leases: 0, revision: 1 });
});

test("concurrent writes share a command, and one that is refused or malformed does not harm the others", async () => {
  const { space, front, log } = replica();
  const malformed = front.askSpace!("one", Uint8Array.of(0x83, 0, 0xff));
  const results = await Promise.allSettled([put("a"), put("b", 9n), put("c")].map((step) => write(space, step)));
  expect(results).toMatchObject([{ value: { revision: 2 } }, { status: "rejected" }, { value: { revision: 3 } }]);
  await expect(malformed.then((answer) => decodeSpaceAnswer("outcome", answer))).rejects.toThrow("CBOR");
  expect(log).toHaveLength(1);
});

test("writes whose results would not fit into one message are each applied once, in several commands", async () => {
  const { space, log } = replica();
  await write(space, put("large", undefined, new Uint8Array(keySpaceLimits.valueBytes)));
  const results = await Promise.all([1, 2, 3].map(() => write(space, put("a"), { type: "get", key: text("large") })));
  expect([results.map(({ revision }) => revision), log.length]).toEqual([[3, 4, 5], 4]);
});

test("a restore keeps revisions, large values and leases, ends watches, and a restored lock expires", async () => {
  const source = replica();
  const { space, front, clock } = replica();
  await source.space.grant({ id: -7n, ttlMs: 5_000 });
  await write(source.space, put("lock", -7n));
  await write(source.space, put("large", undefined, new Uint8Array(keySpaceLimits.valueBytes)));
  const lost = keySpace(front, "lost", clock);
  await write(lost, put("a"));
  const watch = space.watch({ ...all, fromRevision: 50, signal: new AbortController().signal });
  const waiting = watch[Symbol.asyncIterator]().next();
  const snapshot = await source.clock.run(buffer(source.front.snapshot()));
  await clock.run(front.restore(ReadableStream.from([snapshot])));
  const revision = 1_000_000_003;
  expect((await waiting).value).toEqual({ type: "compacted", revision });
  expect(await space.status()).toEqual({ ...(await source.space.status()), revision, compactedRevision: revision });
  expect(await history(space, revision)).toEqual([]);
  expect(await lost.status()).toMatchObject({ bytes: 0, revision: 1_000_000_002 });
  await clock.advanceAsync(4_900);
  expect(await space.leaseKeys(-7n)).toEqual([text("lock")]);
  await clock.advanceAsync(300);
  const previous = { createRevision: 2, lease: -7n };
  expect(await history(space, revision + 1)).toMatchObject([{ events: [{ type: "delete", previous }] }]);
});

test("a space drops its own oldest large values, and leaves the cluster's history alone", async () => {
  const { space, front, clock, store } = replica({ hasFollower: false });
  const large = put("a", undefined, new Uint8Array(2 ** 20));
  for (let round = 0; round < 260; round++) await write(space, large);
  expect([(await space.status()).compactedRevision, front.compactedRevision()]).toEqual([5, 0]);
  expect((await clock.run(space.range({ ...all, revision: 5 }))).entries[0]?.value.length).toBe(2 ** 20);
  const sizes = (limit: number) =>
    Array.from(store.range("catalog/0/history", { limit }), ({ value }) => value.length >> 20);
  expect(sizes(4)).toEqual([0, 0, 0, 1]);
  await clock.run(front.compact(front.revision()));
  expect(sizes(4)).toEqual([1]);
});

test("a full lease takes no more keys, and ends in one revision", async () => {
  const { space, front, clock } = replica({ hasFollower: false });
  await space.grant({ id: 1n, ttlMs: 1_000 });
  await write(space, ...Array.from({ length: keySpaceLimits.leaseKeys }, (_, at) => put(String(at), 1n)));
  await expect(write(space, put("more", 1n))).rejects.toMatchObject({ code: "CATALOG_LEASE_LIMIT" });
  await write(space, put("0", 1n));
  expect((await clock.run(space.range(all))).entries).toHaveLength(keySpaceLimits.leaseKeys);
  await space.revoke(1n);
  const batches = await clock.run(history(space, 4));
  expect(batches.map((batch) => batch.type === "events" && batch.events.length)).toEqual([keySpaceLimits.leaseKeys]);
  expect(front.counts().keys).toBe(0);
});

test.each<[string, (space: KeySpace, index: number) => Promise<unknown>]>([
  ["transactions that only read", (space) => write(space, { type: "get", ...all, limit: 0 })],
  ["lists of leases", (space) => space.leases()],
  ["watches of history", (space, index) => history(space, 2, { key: text(`${index}`), end: all.end })],
])("slow %s run in separate turns", async (_name, read) => {
  const { space, store, clock } = replica();
  await write(space, put("a"));
  const view = store.view.bind(store);
  const now = clock.monotonicMs.bind(clock);
  let spentMs = 0;
  let answered = 0;
  vi.spyOn(clock, "monotonicMs").mockImplementation(() => now() + spentMs);
  vi.spyOn(store, "view").mockImplementation(() => {
    spentMs += 20;
    return view();
  });
  const reads = Promise.all([1, 2, 3].map((index) => read(space, index).then(() => answered++)));
  await new Promise(setImmediate);
  expect(answered).toBe(1);
  await clock.run(reads);
});

test("watches of other keys do not read a large value", async () => {
  const { space, store, clock } = replica();
  const watch = space.watch({ key: text("a"), fromRevision: 2, signal: new AbortController().signal });
  const next = watch[Symbol.asyncIterator]().next();
  await clock.advanceAsync(1);
  const range = vi.spyOn(store, "range");
  await write(space, put("b", undefined, new Uint8Array(keySpaceLimits.valueBytes)));
  expect((await clock.run(next)).value).toEqual({ type: "progress", revision: 2 });
  expect(range.mock.calls.map(([tree]) => tree)).not.toContain("catalog/0/history");
});

test("after the leader's snapshot is installed, a waiting watch gets what it missed and leases expire", async () => {
  const leader = replica();
  const { space, store, machine, clock } = replica();
  const watch = space.watch({ ...all, fromRevision: 2, signal: new AbortController().signal })[Symbol.asyncIterator]();
  const first = watch.next();
  await clock.advanceAsync(1);
  await leader.space.grant({ id: 1n, ttlMs: 1_000 });
  await write(leader.space, put("lock", 1n));
  const replacement = await store.replace();
  for (const tree of machine.trees)
    for (const { key, value } of leader.store.range(tree)) replacement.put(tree, key, value);
  await replacement.commit();
  machine.restored(store);
  expect((await first).value).toMatchObject({ revision: 2, events: [{ type: "put" }] });
  expect((await clock.run(watch.next())).value).toMatchObject({ revision: 3, events: [{ type: "delete" }] });
});

test("a recovery skips revisions of a space and ends its history", async () => {
  const { space, store, machine } = replica();
  await write(space, put("a"));
  store.transact((transaction) => machine.skipRevisions?.(transaction, 100));
  machine.committed();
  await write(space, put("a"));
  expect(await history(space, 3)).toEqual([{ type: "compacted", revision: 102 }]);
  expect(await history(space, 103)).toMatchObject([{ type: "events", revision: 103 }]);
});

test("nothing is proposed until every member is known to be upgraded, and from then on gossip is not needed", async () => {
  const source = replica();
  const { space, front, clock, gossip, log } = replica();
  await write(source.space, put("a"));
  const snapshot = await source.clock.run(buffer(source.front.snapshot()));
  gossip.isUpgraded = false;
  const refusal = { code: "CATALOG_SPACES_UNSUPPORTED", retryable: true };
  await expect(clock.run(write(space, put("a")))).rejects.toMatchObject(refusal);
  await expect(clock.run(front.restore(ReadableStream.from([snapshot])))).rejects.toMatchObject(refusal);
  expect(log).toEqual([]);
  gossip.isUpgraded = true;
  await write(space, put("a"));
  gossip.isUpgraded = false;
  expect((await write(space, put("a"))).revision).toBe(3);
});

test("the first command of a space, even a refused one, gives the state a version that older releases refuse", async () => {
  const { space, store, writeOwn } = replica();
  const marks = () => [store.get("catalog/meta", text("state"))?.[1], usesSpaces(store)];
  await writeOwn();
  expect(marks()).toEqual([1, false]);
  await expect(space.revoke(1n)).rejects.toMatchObject({ code: "CATALOG_LEASE_NOT_FOUND" });
  expect(marks()).toEqual([2, true]);
  await writeOwn();
  expect(marks()).toEqual([2, true]);
});

test("commands and stored keys keep their format", async () => {
  const { space, front, log } = replica();
  await space.grant({ id: -2n, ttlMs: 1_000 });
  const compare = [{ ...all, target: "lease", is: "<", value: 1n } as const];
  await space.txn({ compare, then: [put("a", -2n)], else: [{ type: "delete", ...all }] });
  const { entries } = await front.range({ start: Uint8Array.of(255), end: Uint8Array.of(255, 255, 255) });
  expect([...log, ...entries.flatMap(({ key, value }) => [key, value])].map((bytes) => bytes.toHex()))
    .toMatchInlineSnapshot(`
      [
        "84010a636f6e6581468301211903e8",
        "84010a636f6e6581581b830083818540400402018185004161413121f48185014040f6f4f6",
        "ffff6b732f6f6e6500616666666666666666666666666666666561",
        "",
        "ffff6b732f6f6e65006b61",
        "000000000000000200000000000000020000000000000001fffffffffffffffe31",
        "ffff6b732f6f6e65006c66666666666666666666666666666665",
        "00000000000003e800000000000000010000000000000042",
      ]
    `);
});

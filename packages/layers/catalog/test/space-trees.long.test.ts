import { createHash } from "node:crypto";
import { buffer } from "node:stream/consumers";
import { memoryStore } from "@revoada/catalog";
import { type KeySpace, keySpaceLimits, type MachineStore, type SpaceOperation } from "@revoada/fabric";
import { decodeSpaceAnswer, encodeSpaceRequest } from "@revoada/fabric/internal";
import { keySpace } from "@revoada/fabric/key-space";
import { describe, expect, test, vi } from "vitest";
import { compareWithModel } from "./space-model.ts";
import { all, history, put, type Replica, replica as withFollower, write } from "./space-replica.ts";
import { text } from "./support.ts";

const replica = (hasTrees = true): Replica => withFollower({ hasTrees, hasFollower: false });
const many = { key: text("m/"), end: text("m0") };
const fill = (space: KeySpace, length: number, lease?: bigint) =>
  write(space, ...Array.from({ length }, (_, at) => put(`m/${10_000 + at}`, lease)));
const within = (quotaBytes: number, space: KeySpace, ...then: SpaceOperation[]) =>
  space.txn({ compare: [], then, else: [] }, { quotaBytes });
const records = (store: MachineStore) => store.trees().flatMap((tree) => [...store.range(tree)]);
const storedBytes = (store: MachineStore) =>
  records(store).reduce((sum, { key, value }) => sum + key.length + value.length, 0);
const eventCounts = async (...input: Parameters<typeof history>) =>
  (await history(...input)).map((batch) => (batch.type === "events" ? batch.events.length : batch.type));

async function restore(source: Replica, target: Replica): Promise<void> {
  const snapshot = await source.clock.run(buffer(source.front.snapshot()));
  await target.clock.run(target.front.restore(ReadableStream.from([snapshot])));
}

function recover({ store, machine }: Replica): void {
  store.transact((transaction) => machine.skipRevisions?.(transaction, 100));
  machine.committed();
}

test("random requests match a space in memory", { timeout: 60_000 }, async () => {
  await expect(compareWithModel(1, 22, memoryStore())).resolves.toBeUndefined();
});

describe("history", () => {
  test("stays below the quota if a client overwrites and never compacts, and a compaction frees it", async () => {
    const { space, store, clock } = replica();
    for (let round = 0; round < 200; round++) await within(1e6, space, put("a", undefined, new Uint8Array(14_935)));
    expect(await space.status()).toMatchObject({ bytes: 15_000, historyBytes: 735_000, compactedRevision: 152 });
    expect(storedBytes(store)).toBeLessThan(1e6);
    expect(await history(space, 152)).toEqual([{ type: "compacted", revision: 152 }]);
    expect(await clock.run(history(space, 153))).toHaveLength(49);
    await space.dropHistory!(201);
    expect(storedBytes(store)).toBeLessThan(50_000);
    expect(await eventCounts(space, 201)).toEqual([1]);
    await expect(space.dropHistory!(202)).rejects.toMatchObject({ code: "CATALOG_FUTURE_REVISION" });
  });

  test("that overflows makes only those puts wait which outrun its sweep", async () => {
    const { space, clock } = replica();
    for (let round = 0; round < 11; round++) await fill(space, 1_000);
    // The clock stands still, so a put that waited would never end.
    for (const key of "ab") await within(100_000, space, put(key));
    for (let round = 0; round < 12; round++) {
      await clock.run(within(500_000, space, put("a", undefined, new Uint8Array(300_000))));
      expect((await space.status()).historyBytes).toBeLessThan(1_200_000);
    }
  });

  test("outlasts the catalog's compaction and a restart, and a quiet watch does not read that of other keys", async () => {
    const { space, clock, compact, reader } = replica();
    const noise = () =>
      Promise.all(Array.from({ length: 100 }, () => write(space, put("b", undefined, new Uint8Array(100_000)))));
    for (const step of [put("a"), { type: "delete", key: text("a") } as const, put("a")])
      await write(space, step).then(noise);
    await compact();
    using restarted = reader();
    const askSpace = vi.fn(restarted.askSpace);
    const batches = await clock.run(history(keySpace({ askSpace }, "one", clock), 3, { key: text("a") }));
    expect(batches.map(({ revision }) => revision)).toEqual([103, 204]);
    expect(askSpace.mock.calls.length).toBeLessThan(10);
  });

  test("gives way on a disk that runs low, once a large deletion has had time to read its results", async () => {
    const { space, front, room, clock } = replica();
    await fill(space, 1_000);
    const deleted = write(space, { type: "delete", ...many, previous: true });
    await write(space, put("a"));
    room.level = "low";
    await clock.run(front.trimHistory!(1e9));
    expect(await clock.run(deleted)).toMatchObject({ results: [{ deleted: 1_000 }] });
    expect(await space.status()).toMatchObject({ compactedRevision: 2 });
    await clock.run(front.trimHistory!(1e9));
    await clock.advanceAsync(100);
    expect(await space.status()).toMatchObject({ compactedRevision: 4, historyBytes: 0 });
  });

  test("ends at a recovery, also in the middle of a large deletion", async () => {
    const one = replica();
    const { space, clock } = one;
    await fill(space, 1_000);
    await write(space, { type: "delete", ...all });
    recover(one);
    expect(await eventCounts(space, 3)).toEqual(["compacted"]);
    await write(space, put("a"));
    expect(await eventCounts(space, 3)).toEqual(["compacted"]);
    await clock.advanceAsync(100);
    expect(await space.status()).toMatchObject({ revision: 104, bytes: 66, historyBytes: 0 });
    expect(await eventCounts(space, 103)).toEqual([1]);
  });
});

describe("a long range", () => {
  test.each<[string, (space: KeySpace) => Promise<unknown>]>([
    ["deleted", (space) => write(space, { type: "delete", ...many })],
    ["revoked", (space) => space.revoke(1n)],
  ])("is %s in one revision, and other writers and watches do not wait for it", async (_, remove) => {
    const { space, store, clock } = replica();
    await space.grant({ id: 1n, ttlMs: 60_000 });
    await fill(space, 4_000, 1n);
    expect(await clock.run(space.leaseKeys(1n))).toHaveLength(4_000);
    const before = records(store).length;
    const removed = remove(space);
    // The clock stands still, so nothing is written out yet.
    expect(await write(space, put("m/13000"), put("z"), { type: "get", key: text("m/13999") })).toMatchObject({
      revision: 4,
      results: [{}, {}, { count: 0 }],
    });
    expect(await eventCounts(space, 3, { key: text("z") })).toEqual([1]);
    expect(Math.abs(records(store).length - before)).toBeLessThan(20);
    expect(await clock.run(eventCounts(space, 3))).toEqual([4_000, 2]);
    expect(await removed).toMatchObject({ revision: 3 });
    expect((await space.range(many)).entries).toMatchObject([{ version: 1, createRevision: 4 }]);
  });

  test("loses no events of a watch that comes from a replica which has written out more of its deletion", async () => {
    const ahead = replica();
    const behind = replica();
    const changes = async ({ front, clock }: Replica, from: number, place: number) => {
      const request = encodeSpaceRequest({ type: "changes", range: many, from, place, previous: false, until: from });
      return decodeSpaceAnswer("changes", await clock.run(front.askSpace!("one", request)));
    };
    for (const { space } of [ahead, behind]) {
      await fill(space, 3_000);
      void write(space, { type: "delete", ...many });
      await write(space, put("z"));
    }
    await ahead.clock.advanceAsync(100);
    let answer = await changes(ahead, 3, 0);
    let seen = answer.events.length;
    expect(answer.next).toBe(3);
    while (answer.next === 3) {
      answer = await changes(behind, 3, answer.place);
      seen += answer.events.length;
    }
    expect(seen).toBe(3_000);
  });

  test("that is deleted and compacted frees room while it is written out", async () => {
    const { space, store, machine, clock } = replica();
    await fill(space, 3_000);
    const sizes: number[] = [];
    expect(await clock.run(write(space, { type: "delete", ...many }))).toMatchObject({ results: [{ deleted: 3_000 }] });
    const before = storedBytes(store);
    machine.subscribe({ committed: () => sizes.push(storedBytes(store)), restored() {} });
    await clock.run(space.dropHistory!(3, { physical: true }));
    expect(Math.max(...sizes)).toBeLessThan(1.2 * before);
    expect(await clock.run(eventCounts(space, 3))).toEqual([3_000]);
  });

  test("that is being deleted is deleted again at once, and a watch of one key skips the other events", async () => {
    const { space, front, clock } = replica();
    await fill(space, 9_000);
    const deleted = write(space, { type: "delete", ...many });
    expect(await write(space, { type: "delete", ...all })).toMatchObject({ revision: 3, results: [{ deleted: 0 }] });
    await clock.run(deleted.then(() => space.dropHistory!(0, { physical: true })));
    const request = {
      type: "changes",
      range: { key: text("m/18000") },
      from: 3,
      place: 0,
      previous: false,
      until: 3,
    } as const;
    const { place } = decodeSpaceAnswer("changes", await front.askSpace!("one", encodeSpaceRequest(request)));
    expect(place % 2 ** 32).toBe(8_000);
    expect(await eventCounts(space, 3, request.range)).toEqual([1]);
  });

  test("that fills the quota is deleted with its previous values, although a put and a compaction follow at once", async () => {
    const { space, clock } = replica();
    const quotaBytes = 3_000 * 72;
    await fill(space, 3_000);
    await expect(within(quotaBytes, space, put("a"))).rejects.toMatchObject({ code: "CATALOG_QUOTA_EXCEEDED" });
    const deleted = within(quotaBytes, space, { type: "delete", ...many, previous: true });
    const [{ results }] = await clock.run(
      Promise.all([deleted, space.dropHistory!(3), within(quotaBytes, space, put("a"))]),
    );
    expect(results).toMatchObject([{ deleted: 3_000, previous: { length: 3_000 } }]);
    await clock.run(space.dropHistory!(4));
    await clock.advanceAsync(11_000);
    expect(await space.status()).toMatchObject({ bytes: 66, historyBytes: 0 });
  });

  test.each([
    ["1", true],
    ["2", false],
  ])("is compared as it is at the commit, if the value %s is put while it is scanned", async (value, succeeded) => {
    const { space, clock } = replica();
    await fill(space, 3_000);
    await write(space, put("m/12999", undefined, text(succeeded ? "2" : "1")));
    const compare = [{ ...many, target: "value", is: "=", value: text("1") } as const];
    const outcome = space.txn({ compare, then: [put("a")], else: [put("b")] });
    await new Promise(setImmediate);
    await write(space, put("m/12999", undefined, text(value)));
    expect(await clock.run(outcome)).toMatchObject({ succeeded, revision: 5 });
  });
});

describe("a space in the first format", () => {
  test("moves by itself once all members are upgraded, with its history and leases", async () => {
    const { space, front, gossip, clock, compact } = replica(false);
    await space.grant({ id: 1n, ttlMs: 10_000 });
    await fill(space, 1_500, 1n).then(compact);
    await write(space, put("m/10000"));
    await expect(space.dropHistory!(2)).rejects.toMatchObject({ code: "CATALOG_SPACES_UNSUPPORTED" });
    await expect(write(space, put("k".repeat(901)))).rejects.toMatchObject({
      code: "CATALOG_TOO_LARGE",
      message: expect.stringContaining("until all members are upgraded"),
    });
    const read = () => clock.run(Promise.all([space.range({ ...all, revision: 2, limit: 3 }), history(space, 3)]));
    const before = await read();
    gossip.hasTrees = true;
    await clock.advanceAsync(3_000).then(compact);
    expect(front.counts().keys).toBe(2);
    expect(await read()).toEqual(before);
    await clock.advanceAsync(8_000);
    expect(await clock.run(eventCounts(space, 4))).toEqual([1_499]);
  });

  test("stays as it is until the disk has room for its copy", async () => {
    const { space, gossip, room, clock } = replica(false);
    await fill(space, 10);
    room.burstBytes = 1_000;
    gossip.hasTrees = true;
    await write(space, put("a"));
    expect(await space.status()).not.toHaveProperty("historyBytes");
    room.burstBytes = 2_000;
    await clock.advanceAsync(3_000);
    expect(await space.status()).toHaveProperty("historyBytes");
  });

  test("can be watched from its last revision after the move, however old that is", async () => {
    const { space, gossip, clock, compact } = replica(false);
    await write(space, put("a"), put("b"));
    await write(space, put("c"), { type: "delete", key: text("a") }).then(compact);
    gossip.hasTrees = true;
    await clock.advanceAsync(3_000);
    expect(await eventCounts(space, 3)).toEqual([2]);
  });

  test.each<[string, (one: Replica) => unknown]>([
    ["compaction", (one) => one.compact()],
    ["recovery", recover],
  ])("begins its move again if a %s overtakes it", async (_, overtake) => {
    const one = replica(false);
    await fill(one.space, 1_500);
    one.gossip.hasTrees = true;
    await write(one.space, { type: "delete", key: text("m/10000") });
    await overtake(one);
    await one.clock.advanceAsync(3_000);
    expect(await one.space.status()).toMatchObject({ bytes: 1_499 * 72, historyBytes: expect.any(Number) });
    expect((await one.clock.run(one.space.range(all))).count).toBe(1_499);
  });

  test("is restored over one with trees, and moves again", async () => {
    const source = replica(false);
    const target = replica();
    await write(source.space, put("a"));
    await write(target.space, put("b"));
    await restore(source, target);
    await target.clock.advanceAsync(100);
    expect((await target.space.range(all)).entries).toMatchObject([{ key: text("a"), modRevision: 2 }]);
    expect(await target.space.status()).toMatchObject({ bytes: 66, historyBytes: 0 });
  });
});

test("a snapshot in the middle of a deletion restores the longest entries and leases, only where all members are upgraded", async () => {
  const source = replica();
  const target = replica(false);
  const longest = "\0".repeat(keySpaceLimits.keyBytes);
  await source.space.grant({ id: -7n, ttlMs: 5_000 });
  await write(source.space, put(longest, -7n, new Uint8Array(keySpaceLimits.valueBytes)), put("z"));
  await fill(source.space, 1_000);
  await write(source.space, { type: "delete", ...many });
  const snapshot = await source.clock.run(buffer(source.front.snapshot()));
  await expect(restore(source, target)).rejects.toMatchObject({ code: "CATALOG_SPACES_UNSUPPORTED" });
  const { space, clock, front, gossip } = target;
  gossip.hasTrees = true;
  await clock.run(front.restore(ReadableStream.from([snapshot])));
  const bytes = keySpaceLimits.keyBytes + keySpaceLimits.valueBytes + 64 + 66;
  expect(await space.status()).toMatchObject({ revision: 1_000_000_004, bytes, leases: 1 });
  expect(front.counts().keys).toBe(2);
  await clock.advanceAsync(5_500);
  const previous = { key: { length: longest.length }, value: { length: keySpaceLimits.valueBytes }, modRevision: 2 };
  expect(await clock.run(history(space, 1_000_000_004))).toMatchObject([{ events: [{ type: "delete", previous }] }]);
});

test("a new leader renews a lease that it has not read yet, and expires all others", async () => {
  const { space, clock, machine, store } = replica();
  await Promise.all(
    Array.from({ length: 1_100 }, (_, at) => space.grant({ id: BigInt(at + 1), ttlMs: at === 1_099 ? 9_000 : 1_000 })),
  );
  machine.restored(store);
  expect(await space.keepAlive(1_100n)).toEqual({ ttlMs: 9_000 });
  await clock.advanceAsync(3_000);
  expect(await space.leases()).toEqual([1_100n]);
});

test("commands and stored records keep their format, which older releases refuse", async () => {
  const { space, store, log } = replica();
  await space.grant({ id: -2n, ttlMs: 1_000 });
  await fill(space, 600, -2n);
  await space.revoke(-2n);
  await write(space, put("m/10001"), put("l".repeat(2_000)));
  await space.dropHistory!(2);
  const hash = createHash("sha256");
  for (const bytes of [...log, ...records(store).flatMap(({ key, value }) => [key, value])]) hash.update(bytes);
  expect(hash.digest("hex")).toMatchInlineSnapshot(
    `"0a6c828772c116df7d302d8614e4df694eaac3024d1ac860dc6d25db45e06bc3"`,
  );
  expect(store.get("catalog/meta", text("state"))?.[1]).toBe(3);
});

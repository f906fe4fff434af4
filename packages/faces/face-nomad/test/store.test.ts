import { setImmediate } from "node:timers/promises";
import type { ObjectTransaction } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { BurstLimit } from "@revoada/workload/internal/controller";
import { expect, test } from "vitest";
import { oncePerTurn } from "../src/http/once-per-turn.ts";
import { plain } from "../src/state/plain.ts";
import { Store } from "../src/state/store.ts";
import type { Transaction } from "../src/state/transaction.ts";
import { Cluster } from "./support/cluster.ts";

/** A store whose writes wait until the test releases them. */
async function heldStore({ context } = new Cluster()) {
  const held: PromiseWithResolvers<void>[] = [];
  const objects = {
    get: context.objects.get.bind(context.objects),
    revision: () => context.objects.revision(),
    list: context.objects.list.bind(context.objects),
    watch: context.objects.watch.bind(context.objects),
    async write(transaction: ObjectTransaction) {
      const gate = Promise.withResolvers<void>();
      held.push(gate);
      await gate.promise;
      return context.objects.write(transaction);
    },
  };
  const store = new Store({ ...context, objects }, ["allocations"], new BurstLimit(context));
  await store.synced();
  /** Releases writes, the newest first, until the updates have ended. Returns how many were pending in each round. */
  const rounds = async (...changes: ((tx: Transaction) => unknown)[]) => {
    const done = Promise.all(changes.map((change) => store.update("", change))).then(() => true);
    const sizes: number[] = [];
    while (!(await Promise.race([done, setImmediate(false)]))) {
      if (held.length > 0) sizes.push(held.length);
      for (const gate of held.splice(0).toReversed()) gate.resolve();
    }
    return sizes;
  };
  return { store, held, rounds };
}

const texts = "Name TaskGroup ClientStatus DesiredStatus NextAllocation versionId podName".split(" ");
const blank = {
  ...Object.fromEntries(texts.map((key) => [key, ""])),
  DesiredTransition: {},
  Metrics: {},
  slot: 0,
  ports: [],
};
const put =
  (ID: string, NodeID = ID) =>
  (tx: Transaction) =>
    tx.put("allocations", { ...blank, ID, NodeID, Namespace: "default", JobID: ID } as any);
const placeIfFree = (id: string, node: string) => (tx: Transaction) =>
  tx.by("allocations", "node", node).length === 0 && put(id, node)(tx);
const idsOf = (store: Store) =>
  store.state
    .all("allocations")
    .map(({ ID }) => ID)
    .toSorted();

test("independent updates are pending together, up to a limit, and get their own index", async () => {
  const { store, rounds } = await heldStore();
  expect(await rounds(...Array.from({ length: 40 }, (_, at) => put(`a${at}`)))).toEqual([32, 8]);
  expect(new Set(store.state.all("allocations").map((row) => row.ModifyIndex)).size).toBe(40);
});

test("of two placements on one free node, only the first is made", async () => {
  const { store, rounds } = await heldStore();
  await rounds(placeIfFree("a", "n1"), placeIfFree("b", "n2"), placeIfFree("c", "n1"));
  expect(idsOf(store)).toEqual(["a", "b"]);
});

test("an update sees that a pending one moves a row out of an index", async () => {
  const { store, rounds } = await heldStore();
  await rounds(put("a", "n1"));
  await rounds(put("a", "n2"), placeIfFree("b", "n1"));
  expect(idsOf(store)).toEqual(["a", "b"]);
});

test("an update does not overtake a pending one that has read its rows", async () => {
  const { rounds } = await heldStore();
  expect(await rounds(placeIfFree("a", "n1"), put("b", "n1"))).toEqual([1, 1]);
});

test("a read of a whole table sees earlier updates and no later ones, even if it catches errors", async () => {
  const { store, rounds } = await heldStore();
  const count = (tx: Transaction) => {
    try {
      put(`saw-${tx.all("allocations").length}`)(tx);
    } catch {
      // As a handler that records a refusal would.
    }
  };
  await rounds(put("a"), put("b"), count, put("c"));
  expect(idsOf(store)).toEqual(["a", "b", "c", "saw-2"]);
});

test("a failed write releases the update that waits for it", async () => {
  const { store, held, rounds } = await heldStore();
  const failure = store.update("", put("a", "n1")).catch(String);
  await setImmediate();
  const first = held.pop();
  const second = rounds(placeIfFree("b", "n1"));
  await setImmediate();
  first?.reject(new Error("no leader"));
  await second;
  expect([await failure, idsOf(store)]).toEqual(["Error: no leader", ["b"]]);
});

test("a long series of updates of one row pauses, so that other stores can write it", async () => {
  const clock = virtualClock();
  const { store, held } = await heldStore(new Cluster(clock));
  for (let serial = 0; serial < 35; serial++) void store.update("", put("a", `n${serial}`));
  let timeline = "";
  for (let ms = 0; ms < 45; ms++) {
    await setImmediate();
    timeline += held.length === 0 ? "." : "w";
    clock.advance(1);
    held.pop()?.resolve();
  }
  expect(timeline).toMatch(/^w{33}\.{8}ww/);
});

test("two stores that change one row lose no update", async () => {
  const cluster = new Cluster();
  const one = await heldStore(cluster);
  const other = await heldStore(cluster);
  const append = (tx: Transaction) => put("a", `${tx.get("allocations", "a")?.NodeID ?? ""}x`)(tx);
  await Promise.all([one, other].map(({ rounds }) => rounds(append, append, append)));
  await one.store.catchUp();
  expect(one.store.state.get("allocations", "a")?.NodeID).toBe("xxxxxx");
});

test("plain converts as JSON does, without changing its input or copying what is plain", () => {
  const sample = () => ({
    kept: { list: [{ text: "a" }] },
    numbers: [-0, Infinity, Number.NaN, undefined, 1.5],
    nested: { gone: undefined, time: new Date(0), ["__proto__"]: { gone: undefined } },
    bare: Object.groupBy([1], String),
  });
  const value = sample();
  expect(plain(value)).toStrictEqual(JSON.parse(JSON.stringify(value)));
  expect(plain(value).kept).toBe(value.kept);
  expect(value).toStrictEqual(sample());
  expect(plain({ timeNs: 2n ** 60n })).toEqual({ timeNs: 2 ** 60 });
});

test("requests of one turn share a read, and a later request does not join it", async () => {
  const reads: PromiseWithResolvers<void>[] = [];
  const catchUp = oncePerTurn(() => {
    const read = Promise.withResolvers<void>();
    reads.push(read);
    return read.promise;
  });
  const early = Promise.allSettled([catchUp(), catchUp()]);
  await setImmediate();
  expect(reads).toHaveLength(1);
  const late = catchUp();
  await setImmediate();
  expect(reads).toHaveLength(2);
  reads[0]?.reject(new Error("no quorum"));
  reads[1]?.resolve();
  expect(await early).toMatchObject([{ status: "rejected" }, { status: "rejected" }]);
  await late;
});

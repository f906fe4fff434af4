import { catalog, catalogMachine, localCatalog, memoryStore } from "@revoada/catalog";
import type { ApplyContext, CatalogTransaction, ProposeOptions, Revision } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { encodeCanonical } from "../src/core/cbor.ts";
import { decodeCommand, encodeCommand } from "../src/core/command.ts";
import { conditionalPutOf } from "../src/core/conditional-put.ts";
import { all, put, show, text } from "./support.ts";

const brief = { brief: true };
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");

const putIf = (key: string, modRevision: number, value = "new"): CatalogTransaction => ({
  compare: [{ key: text(key), target: "modRevision", is: "=", value: modRevision }],
  then: [put(key, value)],
  else: [],
});

/** A replica whose commands commit when the test says so. */
function replica({ isEnabled = true, writable = true } = {}) {
  const machine = catalogMachine();
  const store = memoryStore();
  const log: { command: Uint8Array; options: ProposeOptions; commit(): void }[] = [];
  const propose = (command: Uint8Array, options: ProposeOptions) =>
    new Promise<Uint8Array>((resolve) => {
      const context = { index: log.length + 1, term: 1, timeMs: 0, writable } as ApplyContext;
      const commit = () => {
        resolve(store.transact((transaction) => machine.apply(transaction, command, context)));
        machine.committed();
      };
      log.push({ command, options, commit });
    });
  const mayBatch = () => isEnabled;
  const clock = virtualClock();
  const front = catalog({ machine, store, clock, propose, mayBatch, readBarrier: async () => {} });
  /** The number of puts of each command, or its type. */
  const proposed = async () => {
    await Promise.resolve();
    return log
      .map(({ command }) => decodeCommand(command))
      .map((one) => (one?.type === "puts" ? one.puts.length : one?.type));
  };
  return { front, log, clock, proposed };
}

test("concurrent puts share a command, and each succeeds or fails on its own", async () => {
  const { front, log, proposed } = replica();
  const results = [putIf("a", 0), putIf("a", 0, "late"), putIf("b", 0)].map((one) => front.txn(one, brief));
  expect(await proposed()).toEqual([3]);
  expect(log[0]?.options).toMatchObject({ isBatch: true });
  log[0]?.commit();
  expect(await Promise.all(results)).toEqual([
    { succeeded: true, revision: 1, results: [{ type: "put" }] },
    { succeeded: false, revision: 1, results: [] },
    { succeeded: true, revision: 2, results: [{ type: "put" }] },
  ]);
  expect(await all(front, 1)).toEqual([["a", "new"]]);
});

test("a caller may reuse its buffers as soon as txn has returned", async () => {
  using front = localCatalog({ clock: virtualClock() });
  const buffer = new Uint8Array(1);
  const compare = [{ key: buffer, target: "modRevision", is: "=", value: 0 }] as const;
  const writes = ["a", "b"].map((name) => {
    buffer.set(text(name));
    return front.txn({ compare, then: [{ type: "put", key: buffer, value: buffer }], else: [] }, brief);
  });
  await Promise.all(writes);
  expect((await all(front)).flat()).toEqual(["a", "a", "b", "b"]);
});

test("a put that is too large for a batch keeps its place in the order, and its caller may reuse the value", async () => {
  using front = localCatalog({ clock: virtualClock() });
  const value = text("x".repeat(100_000));
  const writes = [
    putIf("a", 0),
    { ...putIf("b", 0), then: [{ type: "put", key: text("b"), value } as const] },
    putIf("c", 0),
  ].map((one) => front.txn(one, brief));
  value.fill(0);
  expect((await Promise.all(writes)).map(({ revision }) => revision)).toEqual([1, 2, 3]);
  expect((await all(front))[1]).toEqual(["b", "x".repeat(100_000)]);
});

test("while batches are disabled, each put is a command that older releases know", async () => {
  const { front, proposed } = replica({ isEnabled: false });
  for (const key of ["a", "b"]) void front.txn(putIf(key, 0), brief);
  expect(await proposed()).toEqual(["txn", "txn"]);
});

test("another command or another timeout ends a batch, so the log has the order of the calls", async () => {
  const { front, log, proposed } = replica();
  void front.txn(putIf("a", 0), brief);
  void front.txn(putIf("b", 0));
  void front.txn(putIf("c", 0), brief);
  for (const key of ["d", "e"]) void front.txn(putIf(key, 0), { ...brief, timeoutMs: 7 });
  expect(await proposed()).toEqual([1, "txn", 1, 2]);
  expect(log.map(({ options }) => options.timeoutMs)).toEqual([undefined, undefined, undefined, 7]);
});

test("a batch is bounded in count and in bytes", async () => {
  const { front, proposed } = replica();
  for (let index = 0; index < 257; index++) void front.txn(putIf(`k${index}`, 0), brief);
  for (const key of ["a", "b"]) void front.txn(putIf(key, 0, "x".repeat(30_000)), brief);
  expect(await proposed()).toEqual([256, 2, 1]);
});

test("a put that is aborted before it is proposed is left out, and one that is aborted later has an unknown outcome", async () => {
  const { front, log, clock, proposed } = replica();
  const early = new AbortController();
  const late = new AbortController();
  const results = Promise.allSettled([
    front.txn(putIf("a", 0), { ...brief, signal: early.signal }),
    front.txn(putIf("b", 0), { ...brief, signal: late.signal }),
    front.txn(putIf("c", 0), brief),
  ]);
  early.abort("early");
  expect(await proposed()).toEqual([2]);
  late.abort("late");
  await clock.advanceAsync(100);
  log[0]?.commit();
  expect(await results).toMatchObject([
    { reason: "early" },
    { reason: { code: "RAFT_OUTCOME_UNKNOWN", cause: "late" } },
    { value: { succeeded: true, revision: 2 } },
  ]);
});

test("the log gets the signal of a put that is alone", async () => {
  const { front, log, proposed } = replica();
  const { signal } = new AbortController();
  void front.txn(putIf("a", 0), { ...brief, signal });
  await proposed();
  expect(log[0]?.options.signal).toBe(signal);
});

test("a refused batch rejects each of its puts", async () => {
  const { front, log, proposed } = replica({ writable: false });
  const results = Promise.allSettled(["a", "b"].map((key) => front.txn(putIf(key, 0), brief)));
  await proposed();
  log[0]?.commit();
  const refused = { reason: { code: "CATALOG_READ_ONLY" } };
  expect(await results).toMatchObject([refused, refused]);
});

const plain = putIf("a", 1);

test.each(
  Object.entries({
    "another key": { ...plain, then: [put("b", "new")] },
    "a second put": { ...plain, then: [...plain.then, put("b", "new")] },
    "a failure branch": { ...plain, else: plain.then },
    "a lease": { ...plain, then: [{ ...plain.then[0], lease: 1 }] },
    "a fence": { ...plain, fence: { duty: "api", token: { term: 1, index: 1 } } },
    "another relation": { ...plain, compare: [{ ...plain.compare[0], is: ">" }] },
    "another target": { ...plain, compare: [{ ...plain.compare[0], target: "version" }] },
    "an empty key": putIf("", 1),
    "an overlong key": putIf("k".repeat(1_001), 1),
    "an oversized value": putIf("a", 1, "x".repeat(1_048_577)),
    "a negative revision": putIf("a", -1),
  }) as [string, CatalogTransaction][],
)("a transaction with %s is not batched", (_, transaction) => {
  expect(conditionalPutOf(transaction)).toBeUndefined();
});

test.each(
  Object.entries({
    "an incomplete put": [text("a"), 0],
    "an empty key": [text(""), 0, text("v")],
    "a key that is text": ["a", 0, text("v")],
    "too many puts": Array.from({ length: 1_025 }, () => [text("a"), 0, text("v")]).flat(),
  }),
)("a batch with %s is malformed", (_, fields) => {
  expect(decodeCommand(encodeCanonical([1, 9, fields]))).toBeUndefined();
});

test("a batched put detaches its key from a lease", async () => {
  using front = localCatalog({ clock: virtualClock() });
  const { id } = await front.leases.grant({ ttlMs: 10_000 });
  await front.txn({ compare: [], then: [{ type: "put", key: text("a"), value: text("old"), lease: id }], else: [] });
  await front.txn(putIf("a", 1), brief);
  await front.leases.revoke(id);
  expect(await all(front)).toEqual([["a", "new"]]);
});

test("a restored value stays readable at its revision after a batched put, until it is compacted", async () => {
  const store = memoryStore();
  using front = localCatalog({ store, clock: virtualClock() });
  await front.txn(putIf("a", 0, "old"), brief);
  const restored = await front.restore(front.snapshot());
  const { revision } = await front.txn(putIf("a", restored), brief);
  expect([await all(front, restored), await all(front)]).toEqual([[["a", "old"]], [["a", "new"]]]);
  await front.compact(revision);
  expect(["history", "versions"].map((tree) => [...store.range(`catalog/1/${tree}`)].length)).toEqual([1, 0]);
});

test("compaction removes the indexed and the unindexed versions of batched and other puts", async () => {
  const store = memoryStore();
  using front = localCatalog({ store, clock: virtualClock() });
  for (let revision = 0; revision < 70; revision++)
    await front.txn(putIf("a", revision), revision % 25 === 20 ? {} : brief);
  await front.compact(70 as Revision);
  expect(["history", "versions"].map((tree) => [...store.range(`catalog/0/${tree}`)].length)).toEqual([1, 0]);
});

test("a compaction that starts at the floor of the previous one keeps every later version", async () => {
  const store = memoryStore();
  using front = localCatalog({ store, clock: virtualClock() });
  for (let revision = 0; revision < 20; revision++) await front.txn(putIf("a", revision, `v${revision + 1}`), brief);
  for (const floor of [5, 17, 18]) await front.compact(floor as Revision);
  expect(await all(front, 18)).toEqual([["a", "v18"]]);
  expect(["history", "versions"].map((tree) => [...store.range(`catalog/0/${tree}`)].length)).toEqual([3, 0]);
});

function countHistoryReads(store: ReturnType<typeof memoryStore>): () => number {
  const transact = store.transact.bind(store);
  let reads = 0;
  store.transact = (body) =>
    transact((transaction) => {
      const peek = transaction.peek!.bind(transaction);
      transaction.peek = (tree, key) => {
        if (tree.endsWith("history")) reads++;
        return peek(tree, key);
      };
      return body(transaction);
    });
  return () => reads;
}

test("compaction drops scattered versions, indexed or not, without reading them", async () => {
  const store = memoryStore();
  using front = localCatalog({ store, clock: virtualClock() });
  const keys = 4_000;
  // Every third key is written outside a batch, which indexes it.
  for (let key = 0; key < keys; key++) await front.txn(putIf(`${key}`, 0, "old"), key % 3 === 0 ? {} : brief);
  const updated = Array.from({ length: 100 }, (_, turn) => turn + (turn % 2) * (keys / 2));
  for (const key of updated) await front.txn(putIf(`${key}`, key + 1), brief);
  const historyReads = countHistoryReads(store);
  await front.compact((keys + updated.length) as Revision);
  const stillIndexed = Math.ceil(keys / 3) - updated.filter((key) => key % 3 === 0).length;
  expect(["history", "versions"].map((tree) => [...store.range(`catalog/0/${tree}`)].length)).toEqual([
    keys,
    stillIndexed,
  ]);
  for (const key of updated) expect(show((await front.get(text(`${key}`)))!.value)).toBe("new");
  expect(historyReads()).toBeLessThan(5);
});

test("compaction drops the versions of one large transaction without reading them", async () => {
  const store = memoryStore();
  using front = localCatalog({ store, clock: virtualClock() });
  const keys = Array.from({ length: 100 }, (_, index) => `${index}`);
  await front.txn({ compare: [], then: keys.map((key) => put(key, "old")), else: [] });
  for (const key of keys) await front.txn(putIf(key, 1), brief);
  const historyReads = countHistoryReads(store);
  await front.compact(front.revision());
  expect(["history", "versions"].map((tree) => [...store.range(`catalog/0/${tree}`)].length)).toEqual([100, 0]);
  expect(historyReads()).toBe(1);
});

test("compaction does not read the versions that an earlier compaction has passed", async () => {
  const store = memoryStore();
  using front = localCatalog({ store, clock: virtualClock() });
  const update = async (rounds: number) => {
    for (let turn = 0; turn < 50 * rounds; turn++)
      await front.txn(putIf(`${turn % 50}`, Math.max(front.revision() - 49, 0)), brief);
  };
  await update(3);
  await front.compact(front.revision());
  await update(20);
  const historyReads = countHistoryReads(store);
  await front.compact(front.revision());
  expect(front.revision()).toBe(50 * 23);
  expect(["history", "versions"].map((tree) => [...store.range(`catalog/0/${tree}`)].length)).toEqual([50, 0]);
  expect(historyReads()).toBe(0);
});

test("a brief result has no replaced value, even if the log returns a full one", async () => {
  const { front, log } = replica({ isEnabled: false });
  const results = [front.txn(putIf("a", 0), brief), front.txn(putIf("a", 1), brief), front.txn(putIf("a", 2))];
  for (const { commit } of log) commit();
  expect((await Promise.all(results)).map((one) => Object.keys(one.results[0]!))).toEqual([
    ["type"],
    ["type"],
    ["type", "previous"],
  ]);
});

test("a read of a key with a long history follows at most 16 links", async () => {
  const store = memoryStore();
  using front = localCatalog({ store, clock: virtualClock() });
  for (let revision = 0; revision < 200; revision++) await front.txn(putIf("a", revision, `v${revision + 1}`), brief);
  expect([...store.range("catalog/0/versions")]).toHaveLength(12);
  const view = store.view.bind(store);
  let historyReads = 0;
  store.view = () => {
    const opened = view();
    const get = opened.get.bind(opened);
    opened.get = (tree, key) => {
      if (tree.endsWith("history")) historyReads++;
      return get(tree, key);
    };
    return opened;
  };
  const { entries } = await front.range({ start: text("a"), revision: 16 as Revision });
  expect([entries.map(({ value }) => show(value)), historyReads]).toEqual([["v16"], 16 + 1]);
});

test("the command and its records keep their bytes", async () => {
  const puts = [{ key: text("k"), modRevision: 1, value: text("v") }];
  expect(hex(encodeCommand({ type: "puts", puts }))).toBe("83010983416b014176");
  const store = memoryStore();
  using front = localCatalog({ store, clock: virtualClock() });
  for (const revision of [0, 1]) await front.txn(putIf("k", revision, "v"), brief);
  const one = "0000000000000001";
  const two = "0000000000000002";
  const place = "00000000";
  const values = (tree: string) => [...store.range(`catalog/0/${tree}`)].map(({ value }) => hex(value));
  expect(values("current")).toEqual([`03${one}${two}${two}${place}`]);
  expect(values("history")).toEqual([`01000001${one}${one}6b76`, `03000001${one}${two}${one}${place}6b76`]);
});

test("revisionIfDifferent returns the revision to compare with, unless the put would change nothing", async () => {
  using front = localCatalog({ clock: virtualClock() });
  const differing = (key: string, value: string) => front.revisionIfDifferent?.(text(key), text(value));
  const { id: lease } = await front.leases.grant({ ttlMs: 10_000 });
  await front.txn(putIf("a", 0, "one"), brief);
  await front.txn(putIf("a", 1, "two"), brief);
  await front.txn({ compare: [], then: [{ type: "put", key: text("leased"), value: text("two"), lease }], else: [] });
  expect(["two", "one", "tw", "twos", "twO"].map((value) => differing("a", value))).toEqual([undefined, 2, 2, 2, 2]);
  expect([differing("missing", "two"), differing("leased", "two")]).toEqual([0, 3]);
});

test("a store that keeps the arguments of put gets buffers of its own", () => {
  const kept: Uint8Array[] = [];
  const puts = ["a", "b"].map((key) => ({ key: text(key), modRevision: 0, value: text("new") }));
  const transaction = { get: () => undefined, put: (_: string, ...bytes: Uint8Array[]) => void kept.push(...bytes) };
  const context = { index: 1, term: 1, timeMs: 0, writable: true } as ApplyContext;
  catalogMachine().apply(transaction as never, encodeCommand({ type: "puts", puts }), context);
  expect(kept).toHaveLength(10);
  expect(new Set(kept).size).toBe(10);
});

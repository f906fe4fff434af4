/** Background flushes merge only the largest tree, and journal the others. */
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileStore } from "@revoada/catalog/file";
import { silentMetrics, type StoreReader, type StoreTransaction } from "@revoada/fabric";
import { seededRandom } from "@revoada/fabric/memory";
import { expect, onTestFinished, test, vi } from "vitest";
import { memoryStore } from "../src/store/memory-store.ts";
import { show, text } from "./support.ts";

const flushBytes = 100_000;

function stateOf(store: StoreReader) {
  const entries = (tree: string) => [...store.range(tree)].map(({ key, value }) => `${show(key)}=${show(value)}`);
  return { rows: [...store.range("log")].length, index: entries("index"), other: entries("other") };
}

async function setUp(options: { flushBytes?: number } = { flushBytes }) {
  const root = mkdtempSync(join(tmpdir(), "revoada-journal-"));
  const path = join(root, "store", "data.mdb");
  let flushed = Promise.withResolvers<void>();
  const metrics = { ...silentMetrics, count: () => flushed.resolve() };
  const store = await fileStore({ directory: join(root, "store"), ...options, metrics });
  onTestFinished(async () => {
    await store.close();
    rmSync(root, { recursive: true });
  });
  const nextFlush = () => (flushed = Promise.withResolvers()).promise;
  let rows = 0;
  /** Appends a row that fills the memtable, counts it in another tree, and waits for the background flush. */
  const append = (also: (transaction: StoreTransaction) => void = () => {}, rowBytes = flushBytes) => {
    store.transact((transaction) => {
      transaction.put("log", text(`row ${++rows}`), new Uint8Array(rowBytes));
      transaction.put("index", text("rows"), text(String(rows)));
      also(transaction);
    });
    return nextFlush();
  };
  /** The directory that a crash would leave now. */
  const crash = () => {
    const directory = join(root, "copy");
    mkdirSync(directory, { recursive: true });
    copyFileSync(path, join(directory, "data.mdb"));
    return directory;
  };
  const afterCrash = async () => {
    await using copy = await fileStore({ directory: crash() });
    return stateOf(copy);
  };
  /** The formats of the file's two headers. */
  const formats = () => [0, 4_096].map((at) => readFileSync(path).readUInt16BE(at + 8));
  return { store, append, crash, afterCrash, nextFlush, formats };
}

test("a crash loses no background flush", async () => {
  const { store, append, afterCrash, formats } = await setUp();
  for (let rows = 1; rows <= 4; rows++) {
    await append();
    expect(stateOf(store)).toMatchObject({ rows, index: [`rows=${rows}`] });
    expect(await afterCrash()).toEqual(stateOf(store));
  }
  expect(formats()).toEqual([2, 2]);
  expect(store.trees()).toEqual(["index", "log"]);
});

test("the journal keeps deletions, empty values and cleared trees, and an older view does not see them", async () => {
  const { store, append, afterCrash } = await setUp();
  await append((transaction) => {
    transaction.put("index", text("deleted"), text("1"));
    transaction.put("other", text("cleared"), text("1"));
  });
  await store.flush();
  await append((transaction) => transaction.put("other", text("journaled"), text("1")));
  const view = store.view();
  await append((transaction) => {
    transaction.delete("index", text("deleted"));
    transaction.clear("other");
    transaction.put("other", text("new"), text(""));
  });
  const expected = { rows: 3, index: ["rows=3"], other: ["new="] };
  expect([stateOf(store), await afterCrash()]).toEqual([expected, expected]);
  await store.flush();
  expect([stateOf(store), await afterCrash()]).toEqual([expected, expected]);
  expect(stateOf(view)).toEqual({ rows: 2, index: ["deleted=1", "rows=2"], other: ["cleared=1", "journaled=1"] });
});

test("a journaled tree that becomes the largest shows its newer values", async () => {
  const { store, append, afterCrash } = await setUp();
  await append();
  await append((transaction) => transaction.put("index", text("large"), new Uint8Array(flushBytes)), 1);
  for (const { index } of [stateOf(store), await afterCrash()]) expect(index.at(-1)).toBe("rows=2");
});

test("a full journal is merged, so the next start loads a bounded amount", async () => {
  const { append, crash } = await setUp();
  const marker = "written once";
  await append((transaction) => transaction.put("other", text("first"), text(marker)));
  // Only in the leaf of its own tree does a value follow its key directly.
  const isMerged = () => readFileSync(join(crash(), "data.mdb")).includes(`first${marker}`);
  expect(isMerged()).toBe(false);
  for (let round = 0; round < 14; round++)
    await append((transaction) => transaction.put("other", text("large"), new Uint8Array(90_000)));
  expect(isMerged()).toBe(true);
});

test("a flush of deletions alone does not merge the journal", async () => {
  const { store, append, crash, nextFlush } = await setUp();
  await append((transaction) => transaction.put("other", text("first"), text("written once")));
  store.transact((transaction) => {
    for (let key = 0; key < 1_000; key++) transaction.erase!("index", text(`${key}`.padStart(100)));
  });
  await nextFlush();
  expect(readFileSync(join(crash(), "data.mdb")).includes("firstwritten once")).toBe(false);
});

test("an explicit flush merges the journal, unless the last merge rewrote several mebibytes", async () => {
  const { store, afterCrash, formats } = await setUp({ flushBytes: 100_000_000 });
  const write = (keys: number, value: Uint8Array) => {
    store.transact((transaction) => {
      transaction.put("log", text("row"), new Uint8Array(flushBytes));
      for (let key = 0; key < keys; key++) transaction.put("other", text(`${key}`), value);
    });
    return store.flush();
  };
  await write(2_000, new Uint8Array(3_000));
  await write(2_000, text("scattered"));
  expect(formats()).toEqual([1, 1]);
  await write(1, text("journaled"));
  expect(formats()).toContain(2);
  expect((await afterCrash()).other.slice(0, 2)).toEqual(["0=journaled", "1=scattered"]);
  await store.close();
  expect(formats()).toEqual([1, 1]);
});

test("a store with a journal changes to format 3 once that is allowed, and keeps it", async () => {
  const { store, append, afterCrash, formats } = await setUp();
  let isAllowed = false;
  store.upgrade!.allowWhen(() => isAllowed);
  await append();
  await append();
  expect(formats()).toEqual([2, 2]);
  isAllowed = true;
  await append();
  isAllowed = false;
  await store.close();
  expect(formats()).toEqual([3, 3]);
  expect(await afterCrash()).toEqual({ rows: 3, index: ["rows=3"], other: [] });
});

test("a closed store has the format of releases without a journal", async () => {
  const { store, append, afterCrash, formats } = await setUp();
  await append();
  await append();
  await store.close();
  expect(formats()).toEqual([1, 1]);
  expect(await afterCrash()).toMatchObject({ rows: 2, index: ["rows=2"] });
});

test("an idle store merges its journal", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const { append, nextFlush, formats } = await setUp();
  await append();
  const flushed = nextFlush();
  vi.advanceTimersByTime(20_000);
  await flushed;
  expect(formats()).toEqual([1, 1]);
});

test("slow transactions are flushed although they write little", async () => {
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const { append, afterCrash } = await setUp({});
  void append(() => vi.advanceTimersByTime(200), 1);
  expect(await afterCrash()).toMatchObject({ rows: 0 });
  await append(() => vi.advanceTimersByTime(50), 1);
  expect(await afterCrash()).toMatchObject({ rows: 2 });
});

test.each([
  { trigger: "two seconds have passed", waitMs: 2_000, rows: 3 },
  { trigger: "it holds 16 MiB", waitMs: 0, rows: 4 },
])("a reopened store defers its background flush until $trigger", async ({ waitMs, rows }) => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const { append, crash } = await setUp();
  await append();
  const flushed = Promise.withResolvers<number | undefined>();
  const metrics = { ...silentMetrics, count: (_: string, bytes?: number) => flushed.resolve(bytes) };
  await using store = await fileStore({ directory: crash(), metrics });
  const row = new Uint8Array(4 * 2 ** 20);
  for (let at = 0; at < rows; at++) {
    store.transact((transaction) => transaction.put("log", text(`replayed ${at}`), row));
    // A flush that is due starts in the next turn.
    await new Promise(setImmediate);
  }
  vi.advanceTimersByTime(waitMs);
  expect(await flushed.promise).toBeGreaterThan(rows * row.length);
});

test("a damaged journal is found at the start, also in a file that is verified in the background", async () => {
  const { append, crash } = await setUp();
  await append((transaction) => transaction.put("other", text("key"), text("journaled value")), 17_000_000);
  const directory = crash();
  const bytes = readFileSync(join(directory, "data.mdb"));
  bytes.write("J", bytes.indexOf("journaled value"));
  writeFileSync(join(directory, "data.mdb"), bytes);
  await expect(fileStore({ directory })).rejects.toMatchObject({ code: "CATALOG_STORE_CORRUPT" });
  await using replaced = await fileStore({ directory, damaged: "replace" });
  expect(replaced.trees()).toEqual([]);
});

test("random changes read the same as from memory, before and after a crash", async () => {
  const { store, append, afterCrash } = await setUp();
  const random = seededRandom(3);
  const below = (limit: number) => Math.floor(limit * random.float());
  await using model = memoryStore();
  for (let round = 0; round < 25; round++) {
    const changes = Array.from({ length: 40 }, () => ({ key: text(`key ${below(100)}`), kind: below(100) }));
    const change = (transaction: StoreTransaction) => {
      for (const { key, kind } of changes) {
        if (kind === 0) transaction.clear("other");
        else if (kind < 30) transaction.delete("other", key);
        else transaction.put("other", key, text(`${round}`.repeat(round % 7 === 6 ? 5_000 : 500)));
      }
    };
    model.transact(change);
    await append(change);
    const { other } = stateOf(model);
    expect(stateOf(store).other).toEqual(other);
    expect(store.count?.("other")).toBe(other.length);
    if (round % 4 === 0) expect((await afterCrash()).other).toEqual(other);
  }
});

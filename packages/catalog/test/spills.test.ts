/** Background flushes that write only the largest tree. */
import { copyFileSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileStore } from "@revoada/catalog/file";
import { silentMetrics, type StoreReader, type StoreTransaction } from "@revoada/fabric";
import { expect, onTestFinished, test, vi } from "vitest";
import { show, text } from "./support.ts";

const flushBytes = 100_000;

function stateOf(store: StoreReader) {
  const entries = (tree: string) => [...store.range(tree)].map(({ key, value }) => `${show(key)}=${show(value)}`);
  return { rows: [...store.range("log")].length, index: entries("index"), other: entries("other") };
}

async function setUp() {
  const root = mkdtempSync(join(tmpdir(), "revoada-spills-"));
  let flushed = Promise.withResolvers<void>();
  const metrics = { ...silentMetrics, count: () => flushed.resolve() };
  const store = await fileStore({ directory: join(root, "store"), flushBytes, metrics });
  onTestFinished(async () => {
    await store.close();
    rmSync(root, { recursive: true });
  });
  const nextFlush = () => (flushed = Promise.withResolvers()).promise;
  let rows = 0;
  /** Appends a row that fills the memtable, counts it in another tree, and waits for the background flush. */
  const append = (also: (transaction: StoreTransaction) => void = () => {}) => {
    store.transact((transaction) => {
      transaction.put("log", text(`row ${++rows}`), new Uint8Array(flushBytes));
      transaction.put("index", text("rows"), text(String(rows)));
      also(transaction);
    });
    return nextFlush();
  };
  const afterCrash = async () => {
    const directory = join(root, "copy");
    mkdirSync(directory, { recursive: true });
    copyFileSync(join(root, "store", "data.mdb"), join(directory, "data.mdb"));
    await using copy = await fileStore({ directory });
    return stateOf(copy);
  };
  return { store, append, afterCrash, nextFlush };
}

test("a crash after a spill reverts all trees to the last complete flush, which is at most eight spills ago", async () => {
  const { store, append, afterCrash } = await setUp();
  for (let rows = 1; rows <= 19; rows++) {
    await append();
    const durable = rows - (rows % 9);
    expect(stateOf(store)).toMatchObject({ rows, index: [`rows=${rows}`] });
    expect(await afterCrash()).toMatchObject({ rows: durable, index: durable === 0 ? [] : [`rows=${durable}`] });
  }
});

test("deletions and cleared trees are carried over spills, and written by an explicit flush", async () => {
  const { store, append, afterCrash } = await setUp();
  await append((transaction) => {
    transaction.put("index", text("deleted"), text("1"));
    transaction.put("other", text("cleared"), text("1"));
  });
  await store.flush();
  const view = store.view();
  await append((transaction) => {
    transaction.delete("index", text("deleted"));
    transaction.clear("other");
    transaction.put("other", text("new"), text("2"));
  });
  await append();
  const expected = { rows: 3, index: ["rows=3"], other: ["new=2"] };
  expect(stateOf(store)).toEqual(expected);
  expect(stateOf(view)).toEqual({ rows: 1, index: ["deleted=1", "rows=1"], other: ["cleared=1"] });
  await store.flush();
  expect(await afterCrash()).toEqual(expected);
});

test("a flush is complete if the other trees are too large to carry", async () => {
  const { append, afterCrash } = await setUp();
  await append((transaction) => transaction.put("third", text("large"), new Uint8Array(flushBytes / 3)));
  expect(await afterCrash()).toMatchObject({ rows: 1, index: ["rows=1"] });
});

test("an idle store completes its spills", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const { append, afterCrash, nextFlush } = await setUp();
  await append();
  const flushed = nextFlush();
  vi.advanceTimersByTime(20_000);
  await flushed;
  expect(await afterCrash()).toMatchObject({ rows: 1, index: ["rows=1"] });
});

import { spawn } from "node:child_process";
import { once } from "node:events";
import fs, {
  closeSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  rmSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { crc32 } from "node:zlib";
import { localCatalog } from "@revoada/catalog";
import { fileStore } from "@revoada/catalog/file";
import type { FabricError, MachineStore } from "@revoada/fabric";
import { seededRandom } from "@revoada/fabric/memory";
import { open } from "lmdb";
import { afterAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { all, put, show, text } from "./support.ts";

const root = mkdtempSync(join(tmpdir(), "revoada-file-store-"));
afterAll(() => rmSync(root, { recursive: true, force: true }));
let directories = 0;
const fresh = (): string => join(root, String(directories++));

const set = (store: MachineStore, key: string, value: string): void =>
  store.transact((transaction) => transaction.put("t", text(key), text(value)));
const valueOf = (store: MachineStore, key: string): string | undefined => {
  const found = store.get("t", text(key));
  return found === undefined ? undefined : show(found);
};

describe("a store in a file", () => {
  test("finds flushed keys in ascending, descending and scattered order, and none between them", async () => {
    await using store = await fileStore({ directory: fresh() });
    // Long keys give the tree three levels.
    const keyOf = (number: number): string => String(number).padStart(6, "0").padEnd(300, "k");
    const numbers = Array.from({ length: 4_000 }, (_, number) => number);
    for (const number of numbers) if (number % 2 === 1) set(store, keyOf(number), String(number));
    await store.flush();
    for (const order of [numbers, numbers.toReversed(), seededRandom(1).shuffle(numbers)])
      expect(order.map((number) => valueOf(store, keyOf(number)))).toEqual(
        order.map((number) => (number % 2 === 1 ? String(number) : undefined)),
      );
  });

  test("shrinks after scattered deletions, and keeps what is written meanwhile", async () => {
    const directory = fresh();
    const store = await fileStore({ directory });
    const random = seededRandom(3);
    const model = new Map<string, string>();
    for (let index = 0; index < 300; index++)
      model.set(`${1_000 + index}`, "v".repeat(random.uint32() % (index % 10 === 0 ? 500_000 : 50_000)));
    for (const [key, value] of model) set(store, key, value);
    await store.flush();
    const before = store.diskUsage!().fileBytes;
    for (const key of random.shuffle([...model.keys()]).slice(60)) {
      store.transact((transaction) => transaction.delete("t", text(key)));
      model.delete(key);
    }
    const shrunk = store.shrink!();
    for (let index = 0; index < 10; index++) {
      model.set(`new ${index}`, "new");
      set(store, `new ${index}`, "new");
      await store.flush();
    }
    await shrunk;
    expect(store.diskUsage!().fileBytes).toBeLessThan(before / 2);
    await store.close();
    await using reopened = await fileStore({ directory });
    expect(Array.from(reopened.range("t"), ({ key, value }) => [show(key), show(value)])).toEqual([...model]);
  });

  test("keeps flushed and unflushed data across a clean close", async () => {
    const directory = fresh();
    const first = await fileStore({ directory });
    set(first, "a", "1");
    await first.flush();
    set(first, "b", "2");
    await first.close();
    await using second = await fileStore({ directory });
    expect([valueOf(second, "a"), valueOf(second, "b"), second.trees()]).toEqual(["1", "2", ["t"]]);
  });

  test("is locked until closed, even within this process", async () => {
    const directory = fresh();
    const first = await fileStore({ directory });
    await expect(fileStore({ directory })).rejects.toMatchObject({ code: "DISK_LOCKED" });
    await first.close();
    await (await fileStore({ directory })).close();
  });

  test("writes nothing before a flush, and concurrent callers share one flush", async () => {
    const directory = fresh();
    await using store = await fileStore({ directory });
    const before = readFileSync(join(directory, "data.mdb"));
    for (let index = 0; index < 100; index++) set(store, `k${index}`, "v");
    expect(readFileSync(join(directory, "data.mdb")).equals(before)).toBe(true);
    const flushes = [store.flush(), store.flush(), store.flush()];
    expect(flushes[1]).toBe(flushes[2]);
    await Promise.all(flushes);
    expect(readFileSync(join(directory, "data.mdb")).equals(before)).toBe(false);
  });

  test("a flush covers all transactions committed before the call", async () => {
    const directory = fresh();
    const store = await fileStore({ directory });
    set(store, "a", "1");
    const first = store.flush();
    set(store, "b", "2");
    const second = store.flush();
    set(store, "c", "3");
    await first;
    expect(await stored(directory)).toContain("a=1");
    await second;
    expect(await stored(directory)).toContain("b=2");
    await store.close();
    expect(await stored(directory)).toEqual(["a=1", "b=2", "c=3"]);
  });

  test("flushes automatically at a soft limit, and refuses transactions at a hard limit", async () => {
    const directory = fresh();
    const small = await fileStore({ directory, flushBytes: 1_000, waitingBytes: 100_000 });
    set(small, "a", "x".repeat(2_000));
    await small.flush();
    const block = "x".repeat(30_000);
    let refused: unknown;
    for (let index = 0; index < 10 && refused === undefined; index++) {
      try {
        set(small, `k${index}`, block);
      } catch (error) {
        refused = error;
      }
    }
    expect(refused).toMatchObject({ code: "CATALOG_STORE_BACKPRESSURE", retryable: true });
    await small.flush();
    set(small, "again", "1");
    expect(valueOf(small, "k0")).toBe(block);
    await small.close();
  });

  test("clears large trees, on disk too, and takes new ones under the same name", async () => {
    const directory = fresh();
    await using store = await fileStore({ directory });
    store.transact((transaction) => {
      for (let index = 0; index < 5_000; index++) transaction.put("t", text(`k${index}`), text("v"));
      transaction.put("u", text("k"), text("v"));
    });
    await store.flush();
    store.transact((transaction) => {
      transaction.clear("t");
      transaction.put("t", text("k7"), text("new"));
    });
    await store.flush();
    expect(await stored(directory)).toEqual(["k7=new", "u:k=v"]);
  });

  test("that was replaced as a whole has the new contents, after a restart too", async () => {
    const directory = fresh();
    const first = await fileStore({ directory });
    first.transact((transaction) => {
      for (let index = 0; index < 10_000; index++) transaction.put("t", text(`old${index}`), text("v"));
    });
    await first.flush();
    set(first, "waiting", "for a flush");
    const view = first.view();
    await replaceBy(first, 9_000);
    expect([first.trees(), valueOf(first, "old1"), valueOf(first, "new1")]).toEqual([["t", "u"], undefined, "w"]);
    expect([...view.range("t")]).toHaveLength(10_001);
    view.dispose();
    set(first, "after", "1");
    await first.close();
    await using second = await fileStore({ directory });
    expect([...second.range("t")]).toHaveLength(9_001);
    expect([valueOf(second, "after"), valueOf(second, "waiting")]).toEqual(["1", undefined]);
    await replaceBy(second, 10);
    expect([...second.range("t")]).toHaveLength(10);
  });

  test("whose replacement was not committed keeps its old contents", async () => {
    const directory = fresh();
    const first = await fileStore({ directory });
    set(first, "old", "1");
    await first.flush();
    const replacement = await first.replace();
    for (let index = 0; index < 10_000; index++) replacement.put("t", text(`new${index}`), new Uint8Array(1_000));
    await replacement.drained();
    await expect(first.replace()).rejects.toMatchObject({ code: "FABRIC_INVARIANT" });
    // Not abandoned, as after a kill.
    await first.close();
    await using second = await fileStore({ directory });
    expect([second.trees(), valueOf(second, "old")]).toEqual([["t"], "1"]);
    const other = await second.replace();
    other.put("t", text("new"), text("1"));
    await other.abandon();
    await expect(other.commit()).rejects.toMatchObject({ code: "CATALOG_STORE_CLOSED" });
    expect(() => other.put("t", text("new"), text("2"))).toThrow(
      expect.objectContaining({ code: "CATALOG_STORE_CLOSED" }),
    );
    expect(valueOf(second, "old")).toBe("1");
  });

  test("includes unflushed keys when counting a range", async () => {
    await using store = await fileStore({ directory: fresh() });
    store.transact((transaction) => {
      for (let index = 100; index < 900; index++) transaction.put("t", text(`k${index}`), text("v"));
    });
    await store.flush();
    store.transact((transaction) => {
      for (const key of ["k200", "k300", "gone"]) transaction.delete("t", text(key));
      for (const key of ["k250", "k2500", "k1"]) transaction.put("t", text(key), text("w"));
    });
    const count = (start?: string, end?: string): number | undefined =>
      store.count?.("t", {
        ...(start === undefined ? {} : { start: text(start) }),
        ...(end === undefined ? {} : { end: text(end) }),
      });
    expect([count(), count("k2", "k4"), count("k2"), count("k9"), count(undefined, "k2")]).toEqual([
      800, 199, 699, 0, 101,
    ]);
    expect(count("k4", "k2")).toBe(0);
  });

  test("of a newer format is refused by name", async () => {
    const directory = fresh();
    await (await fileStore({ directory })).close();
    rewrite(directory, (bytes) => {
      for (const at of [0, 4_096, 8_192, 12_288]) {
        bytes.writeUInt16BE(9, at + 8);
        bytes.writeUInt32BE(crc32(bytes.subarray(at, at + 42)), at + 42);
      }
    });
    await expect(fileStore({ directory })).rejects.toMatchObject({ code: "CATALOG_NEWER_FORMAT", found: 9, known: 3 });
    // The lock was given back.
    await expect(fileStore({ directory })).rejects.toMatchObject({ code: "CATALOG_NEWER_FORMAT" });
  });

  test("that is something else is refused: a text, another database", async () => {
    const noise = fresh();
    mkdirSync(noise);
    writeFileSync(join(noise, "data.mdb"), "this is no database".repeat(1_000));
    await expect(fileStore({ directory: noise })).rejects.toMatchObject({ code: "CATALOG_STORE_CORRUPT" });
    const other = fresh();
    mkdirSync(other);
    const database = open({ path: join(other, "data.mdb"), noSubdir: true });
    await database.put("somebody", "else's");
    await database.close();
    await expect(fileStore({ directory: other })).rejects.toMatchObject({ code: "CATALOG_STORE_CORRUPT" });
  });

  test("that is cut off anywhere is refused", async () => {
    const whole = await filled();
    const bytes = readFileSync(join(whole, "data.mdb"));
    for (const length of [1, 100, 8_192, 12_288, 100_000, bytes.length - 40_000]) {
      const directory = fresh();
      mkdirSync(directory);
      writeFileSync(join(directory, "data.mdb"), bytes.subarray(0, length));
      await expect(fileStore({ directory })).rejects.toMatchObject({ code: "CATALOG_STORE_CORRUPT" });
    }
  });

  test("that is damaged is refused, or set aside for an empty one where others can fill it", async () => {
    const directory = await filled();
    const bytes = rewrite(directory, (whole) => (whole[100_000]! ^= 1));
    await expect(fileStore({ directory })).rejects.toMatchObject({ code: "CATALOG_STORE_CORRUPT" });
    await using store = await fileStore({ directory, damaged: "replace" });
    expect(store.trees()).toEqual([]);
    expect(readFileSync(join(directory, "data.mdb.damaged")).equals(bytes)).toBe(true);
    set(store, "a", "1");
    await store.flush();
    expect(valueOf(store, "a")).toBe("1");
  });

  test("that is damaged while open reports it once, rejects transactions and fails to reopen", async () => {
    const directory = await filled();
    const told: FabricError[] = [];
    const store = await fileStore({ directory, cacheBytes: 1, onDamage: (damage) => told.push(damage) });
    overwrite(directory, Buffer.alloc(4_096, 0xff));
    const corrupt = expect.objectContaining({ code: "CATALOG_STORE_CORRUPT" });
    expect(() => [...store.range("t")]).toThrow(corrupt);
    expect(() => set(store, "a", "1")).toThrow(corrupt);
    await expect(store.flush()).rejects.toEqual(corrupt);
    await store.close();
    expect(told).toEqual([corrupt]);
    await expect(fileStore({ directory })).rejects.toEqual(corrupt);
    await using empty = await fileStore({ directory, damaged: "replace" });
    set(empty, "a", "1");
  });

  test("that is large is verified in the background, which reports damage that no read has met", async () => {
    const directory = fresh();
    const store = await fileStore({ directory });
    for (let index = 0; index < 18; index++) set(store, `k${index}`, "x".repeat(1_000_000));
    await store.close();
    const descriptor = openSync(join(directory, "data.mdb"), "r+");
    writeSync(descriptor, "y", 9_500_000);
    closeSync(descriptor);
    const damage = Promise.withResolvers<FabricError>();
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    await using _reopened = await fileStore({ directory, onDamage: damage.resolve });
    vi.advanceTimersByTime(5_000);
    expect(await damage.promise).toMatchObject({ code: "CATALOG_STORE_CORRUPT" });
  });

  test("that is new syncs every directory that gained an entry", async () => {
    const synced: number[] = [];
    const spy = vi
      .spyOn(fs, "fsyncSync")
      .mockImplementation((descriptor) => void synced.push(fs.fstatSync(descriptor).ino));
    syncBuiltinESMExports();
    onTestFinished(() => {
      spy.mockRestore();
      syncBuiltinESMExports();
    });
    const parent = fresh();
    const directory = join(parent, "store");
    await using _store = await fileStore({ directory });
    expect(synced).toEqual([directory, parent, root, directory].map((path) => fs.statSync(path).ino));
  });

  test("reuses the space of later writes while a view is open", async () => {
    const directory = fresh();
    await using store = await fileStore({ directory });
    set(store, "a", "first");
    await store.flush();
    const view = store.view();
    for (let round = 0; round < 20; round++) {
      set(store, "a", "x".repeat(100_000));
      await store.flush();
    }
    expect(view.get("t", text("a"))).toEqual(text("first"));
    expect(readFileSync(join(directory, "data.mdb")).length).toBeLessThan(500_000);
  });

  test("stops its idle writer thread unless a view is open, and flushes with a new one", async () => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    const started = once(process, "worker");
    await using store = await fileStore({ directory: fresh(), cacheBytes: 1 });
    const write = (key: string, value: string) => {
      set(store, key, value);
      return store.flush();
    };
    await write("a", "1");
    const [worker] = await started;
    const view = store.view();
    for (const value of ["2", "3", "4"]) {
      vi.advanceTimersByTime(20_000);
      await write("a", value);
    }
    expect(view.get("t", text("a"))).toEqual(text("1"));
    view.dispose();
    vi.advanceTimersByTime(20_000);
    await once(worker, "exit");
    await write("b", "5");
    expect([valueOf(store, "a"), valueOf(store, "b")]).toEqual(["4", "5"]);
  });

  test("with a transient read error reopens intact", async () => {
    const directory = await filled();
    const store = await fileStore({ directory, cacheBytes: 1 });
    const before = overwrite(directory, Buffer.alloc(4_096, 0xff));
    expect(() => [...store.range("t")]).toThrow(expect.objectContaining({ code: "CATALOG_STORE_CORRUPT" }));
    await store.close();
    overwrite(directory, before);
    await using again = await fileStore({ directory, damaged: "replace" });
    expect([...again.range("t")]).toHaveLength(2_000);
    expect(readdirSync(directory).filter((name) => name.startsWith("data"))).toEqual(["data.mdb"]);
  });

  test("on a full disk reports the error, keeps its data, and writes it once there is room", async () => {
    const directory = fresh();
    const script = join(import.meta.dirname, "doubles/full-disk.ts");
    const command = `trap '' XFSZ; ulimit -S -f 2000; exec "$@"`;
    const child = spawn(
      "sh",
      ["-c", command, "sh", process.execPath, "--conditions=@revoada/source", "--no-warnings", script, directory],
      { stdio: ["ignore", "pipe", "ignore"] },
    );
    const exited = once(child, "exit");
    const lines: string[] = [];
    for await (const line of createInterface({ input: child.stdout })) lines.push(line);
    expect(await exited).toEqual([0, null]);
    const flushed = lines.filter((line) => line.startsWith("flushed")).length;
    expect(flushed).toBeGreaterThan(0);
    expect(lines.slice(flushed)).toEqual([
      "failed CATALOG_STORE_FAILED true",
      `readable ${(flushed + 1) * 100}`,
      "transact taken",
      "again CATALOG_STORE_FAILED",
    ]);
    await using store = await fileStore({ directory });
    expect([...store.range("rows")]).toHaveLength(flushed * 100);
  });

  test("rejects invalid arguments", async () => {
    await expect(fileStore({ directory: fresh(), flushBytes: 0 })).rejects.toMatchObject({
      code: "FABRIC_INVALID_VALUE",
    });
  });

  test("carries a catalog over a restart", async () => {
    const directory = fresh();
    const first = await fileStore({ directory });
    const before = localCatalog({ store: first });
    await before.txn({ compare: [], then: [put("a", "1"), put("b", "1")], else: [] });
    await before.txn({ compare: [], then: [put("a", "2")], else: [] });
    before.close();
    await first.close();
    await using second = await fileStore({ directory });
    using after = localCatalog({ store: second });
    expect([after.revision(), after.counts().keys]).toEqual([2, 2]);
    expect([await all(after, 1), await all(after)]).toEqual([
      [
        ["a", "1"],
        ["b", "1"],
      ],
      [
        ["a", "2"],
        ["b", "1"],
      ],
    ]);
  });

  test("killed at any moment has every flushed transaction, none in part, and opens again", async () => {
    const directory = fresh();
    let floor = 0;
    for (const killAfter of [1, 5, 20, 60]) {
      const told = await writeUntilKilled(directory, killAfter);
      expect(told).toBeGreaterThanOrEqual(floor);
      await using store = await fileStore({ directory });
      const counter = Number(show(store.get("left", text("counter"))!));
      expect(counter).toBeGreaterThanOrEqual(told);
      // Every transaction writes the counter in two trees and a row per number in a third one.
      expect(show(store.get("right", text("counter"))!)).toBe(String(counter));
      const rows = [...store.range("rows")].map(({ key, value }) => [Buffer.from(key).readUInt32BE(), value.length]);
      expect(rows).toEqual(Array.from({ length: counter }, (_, index) => [index + 1, ((index + 1) * 37) % 3_000]));
      floor = counter;
    }
    expect(floor).toBeGreaterThan(60);
  }, 60_000);
});

/** Puts `count` rows in the place of everything. */
async function replaceBy(store: MachineStore, count: number): Promise<void> {
  const replacement = await store.replace();
  for (let index = 0; index < count; index++) {
    replacement.put("t", text(`new${index}`), text("w"));
    await replacement.drained();
  }
  replacement.put("u", text("k"), text("v"));
  await replacement.commit();
}

/** A store with some nodes, closed. */
async function filled(): Promise<string> {
  const directory = fresh();
  const store = await fileStore({ directory });
  store.transact((transaction) => {
    for (let index = 0; index < 2_000; index++) transaction.put("t", text(`k${index}`), new Uint8Array(200));
  });
  await store.close();
  return directory;
}

/** Overwrites the middle of the file, even if it is open, and returns the previous bytes. */
function overwrite(directory: string, bytes: Buffer): Buffer {
  const descriptor = openSync(join(directory, "data.mdb"), "r+");
  const before = Buffer.alloc(bytes.length);
  readSync(descriptor, before, 0, before.length, 100_000);
  writeSync(descriptor, bytes, 0, bytes.length, 100_000);
  closeSync(descriptor);
  return before;
}

/** Modifies the file of a closed store and returns the new contents. */
function rewrite(directory: string, change: (bytes: Buffer) => void): Buffer {
  const path = join(directory, "data.mdb");
  const bytes = readFileSync(path);
  change(bytes);
  writeFileSync(path, bytes);
  return bytes;
}

/** Reads the on-disk state from a copy of the file. */
async function stored(directory: string): Promise<string[]> {
  const copy = fresh();
  mkdirSync(copy);
  copyFileSync(join(directory, "data.mdb"), join(copy, "data.mdb"));
  await using store = await fileStore({ directory: copy });
  return store
    .trees()
    .flatMap((tree) =>
      [...store.range(tree)].map(({ key, value }) => `${tree === "t" ? "" : `${tree}:`}${show(key)}=${show(value)}`),
    );
}

/** Kills a writer after the given number of flushes. Returns the last transaction that it reported durable. */
async function writeUntilKilled(directory: string, flushes: number): Promise<number> {
  const script = join(import.meta.dirname, "doubles/file-store-writer.ts");
  const child = spawn(process.execPath, ["--conditions=@revoada/source", "--no-warnings", script, directory], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const exited = once(child, "exit");
  let told = 0;
  let lines = 0;
  for await (const line of createInterface({ input: child.stdout })) {
    told = Number(line);
    if (++lines === flushes) child.kill("SIGKILL");
  }
  const [, signal] = (await exited) as [number | null, string | null];
  expect(signal).toBe("SIGKILL");
  return told;
}

test.each([2_000, 30_000])(
  "lookups through a cache of %s bytes see the newest values after each flush",
  async (cacheBytes) => {
    await using store = await fileStore({ directory: fresh(), cacheBytes });
    const random = seededRandom(1);
    const keys = Array.from({ length: 300 }, (_, index) => `key-${index}`);
    for (let round = 0; round < 5; round++) {
      const expected = (key: string) => `${key} ${round} `.repeat(10);
      for (const key of keys) set(store, key, expected(key));
      await store.flush();
      const read = keys.map(() => `key-${Math.floor(random.float() * keys.length)}`);
      expect(read.map((key) => valueOf(store, key))).toEqual(read.map(expected));
    }
  },
);

test("counting many unflushed changes yields between steps and ignores later writes", async () => {
  await using store = await fileStore({ directory: fresh() });
  set(store, "key-0", "flushed");
  await store.flush();
  for (let index = 0; index < 1_000; index++) set(store, `key-${index}`, "");
  const steps = store.view().countSteps?.("t");
  for (const key of ["x", "y", "z"]) {
    expect(steps?.next().done).toBe(false);
    set(store, key, "");
    await store.flush();
  }
  expect(steps?.next()).toEqual({ done: true, value: 1_000 });
});

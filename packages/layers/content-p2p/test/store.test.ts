import { spawnSync } from "node:child_process";
import { readdir, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { contentHash, openContent } from "@revoada/content-p2p";
import { openClusterContent } from "@revoada/content-p2p/cluster";
import { systemClock } from "@revoada/fabric/node";
import { expect, onTestFinished, test } from "vitest";
import { bytesOf, code, flipBit, group, mebibyte, read, temporaryDirectory, testNetwork } from "./kit.ts";

const bytes = bytesOf(5 * group + 100);
const filesIn = async (directory: string) => [
  ...(await readdir(join(directory, "blobs"))),
  ...(await readdir(join(directory, "tmp"))),
];

test("a range returns its bytes and is cut off at the end of the blob", async () => {
  const node = await testNetwork().add();
  const hash = await node.put([bytes]);
  const offsets = [0, 1, group, 4 * group + 1, bytes.length, bytes.length + 9];
  for (const start of offsets)
    for (const end of offsets.filter((offset) => offset >= start))
      expect((await read(node, hash, { start, end })).equals(bytes.subarray(start, end)), `${start}-${end}`).toBe(true);
  await expect(read(node, hash, { start: 5, end: 4 })).rejects.toMatchObject(code("FABRIC_INVALID_VALUE"));
  await expect(read(node, "../tags.json" as never)).rejects.toMatchObject(code("FABRIC_INVALID_VALUE"));
});

test("a blob file holds the bytes, the leaves and the magic of format 1", async () => {
  const node = await testNetwork().add();
  const hash = await node.put([Buffer.from("abc")]);
  expect(await readFile(join(node.directory, "blobs", hash), "hex")).toBe(`616263${hash}525644424c4f4201`);
});

test("blobs and tags survive a restart, and unfinished writes do not", async () => {
  const { add } = testNetwork();
  const before = await add();
  const sizes = [0, group - 1, group, group + 1];
  for (const size of sizes) await before.put([bytesOf(size)], { tag: `size ${size}` });
  await before.put([bytes]);
  await writeFile(join(before.directory, "tmp", "unfinished"), "x");
  await before[Symbol.asyncDispose]();
  const after = await add({ directory: before.directory });
  expect(await after.collect()).toBe(1);
  expect(sizes.map((size) => after.stat(after.tags().get(`size ${size}`)!)?.size)).toEqual(sizes);
  await after.untag("size 0");
  expect(await after.collect()).toBe(1);
  expect(await filesIn(after.directory)).toHaveLength(3);
});

test("a directory in use, or with a damaged tag file, is refused", async () => {
  const { add } = testNetwork();
  await expect(add({ directory: (await add()).directory })).rejects.toMatchObject(code("DISK_LOCKED"));
  const directory = temporaryDirectory();
  await writeFile(join(directory, "tags.json"), '{"version":1,"ta');
  await expect(add({ directory })).rejects.toThrow(/cannot read .*tags.json/);
});

test("a wrong hash, an endless source and an aborted stalled one leave nothing behind", async () => {
  const node = await testNetwork().add({ quotaBytes: 2 * mebibyte });
  const expected = await contentHash([]);
  await expect(node.put([bytes], { expected })).rejects.toMatchObject(code("CONTENT_HASH_MISMATCH"));
  const endless = function* () {
    for (;;) yield bytes;
  };
  await expect(node.put(endless())).rejects.toMatchObject(code("CONTENT_NO_SPACE"));
  const abort = new AbortController();
  const stalled = async function* () {
    yield bytes;
    await new Promise(() => abort.abort(new Error("cancelled")));
  };
  await expect(node.put(stalled(), abort)).rejects.toThrow("cancelled");
  expect(await filesIn(node.directory)).toEqual([]);
  expect(await node.has(await node.put([bytesOf(2 * mebibyte)]))).toBe(true);
});

test("a full quota evicts the least recently used blob that is not tagged", async () => {
  let nowMs = 0;
  const node = await testNetwork().add({ quotaBytes: 300, clock: { ...systemClock(), wallMs: () => nowMs++ } });
  const tagged = await node.put([bytesOf(100, 1)], { tag: "keep" });
  const used = await node.put([bytesOf(100, 2)]);
  await node.put([bytesOf(100, 3)]);
  await read(node, used);
  const added = await node.put([bytesOf(100, 4)]);
  expect(node.list().map(({ hash }) => hash)).toEqual([tagged, used, added]);
});

test("a disk that fills up in mid-write fails puts and fetches with CONTENT_NO_SPACE", async ({ skip }) => {
  const directory = temporaryDirectory();
  skip(
    spawnSync("mount", ["-t", "tmpfs", "-o", "size=4m", "tmpfs", directory]).status !== 0,
    "mounting a tmpfs needs root on Linux",
  );
  onTestFinished(() => void spawnSync("umount", ["--lazy", directory]));
  const { add } = testNetwork();
  // Disables the check of free space, as if another program had filled the disk after it.
  const node = await add({ directory, minFreeBytes: -Infinity });
  const holder = await add();
  await expect(node.put([bytesOf(5 * mebibyte)])).rejects.toMatchObject(code("CONTENT_NO_SPACE"));
  expect(await filesIn(directory)).toEqual([]);
  const hash = await holder.put([bytesOf(5 * mebibyte)]);
  await expect(node.fetch(hash)).rejects.toMatchObject(code("CONTENT_NO_SPACE"));
  expect([await node.has(hash), await node.collect()]).toEqual([false, 1]);
});

test("a read that meets a flipped bit fetches only that group again", async () => {
  const { add } = testNetwork();
  const node = await add();
  const peer = await add();
  const hash = await node.put([bytes]);
  await peer.put([bytes]);
  await flipBit(node.directory, hash, 2 * group);
  expect((await read(node, hash)).equals(bytes)).toBe(true);
  expect([node.counter("received_bytes"), await node.verify(hash)]).toEqual([group, true]);
});

test.for<[string, (directory: string, hash: string) => Promise<void>]>([
  ["a flipped data bit", (directory, hash) => flipBit(directory, hash, 7)],
  ["a flipped tree bit", (directory, hash) => flipBit(directory, hash, bytes.length + 7)],
  ["a truncated file", (directory, hash) => truncate(join(directory, "blobs", hash), group)],
  ["a deleted file", (directory, hash) => rm(join(directory, "blobs", hash))],
])("%s without another holder fails the read, and a put repairs it", async ([, damage]) => {
  const node = await testNetwork().add();
  const hash = await node.put([bytes]);
  await damage(node.directory, hash);
  await expect(read(node, hash)).rejects.toMatchObject(code("CONTENT_NOT_FOUND"));
  expect(await node.has(hash)).toBe(false);
  await node.put([bytes]);
  expect((await read(node, hash)).equals(bytes)).toBe(true);
  expect(await filesIn(node.directory)).toEqual([hash]);
});

test("background verification repairs a blob that nobody reads", async () => {
  const { add } = testNetwork();
  const node = await add({ verifyIntervalMs: 10 });
  const peer = await add();
  const hash = await node.put([bytes]);
  await peer.put([bytes]);
  await flipBit(node.directory, hash, group);
  await expect.poll(() => node.counter("received_bytes"), { timeout: 10_000 }).toBe(group);
});

test("a pin that comes and goes while the collector asks about a blob keeps it", async () => {
  const answer = Promise.withResolvers<boolean>();
  const node = await testNetwork().add({ isRetained: () => answer.promise });
  const hash = await node.put([bytes]);
  const collecting = node.collect();
  node.pin(hash)();
  answer.resolve(false);
  expect([await collecting, await node.collect()]).toEqual([0, 1]);
});

test("a collector that runs in every turn never takes a blob that is put, tagged, fetched or read", async () => {
  const { add } = testNetwork();
  const holder = await add();
  const reader = await add();
  const stop = new AbortController();
  const collectors = [holder, reader].map(async (node) => {
    let removed = 0;
    for (; !stop.signal.aborted; await setImmediate()) removed += await node.collect();
    return removed;
  });
  for (let round = 0; round < 10; round++) {
    const hash = await holder.put([bytes], { tag: "current" });
    const copies = await Promise.all([read(reader, hash), read(reader, hash), read(holder, hash)]);
    expect(copies.every((copy) => copy.equals(bytes))).toBe(true);
    await holder.untag("current");
  }
  stop.abort();
  for (const removed of await Promise.all(collectors)) expect(removed).toBeGreaterThan(0);
});

test("a misspelt option is refused before a store is made", async () => {
  const directory = temporaryDirectory();
  for (const open of [openContent, openClusterContent])
    await expect(open({ directory, quota: 1 } as never)).rejects.toThrow('"quota"');
  expect(await readdir(directory)).toEqual([]);
});

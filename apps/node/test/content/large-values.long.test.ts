import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { localCatalog } from "@revoada/catalog";
import { openClusterContent } from "@revoada/content-p2p/cluster";
import { valueBytes } from "@revoada/content-p2p/internal";
import { withLargeValues } from "@revoada/content-p2p/large-values";
import { type Catalog, type CatalogEntry, parseNodeId } from "@revoada/fabric";
import { resourceRange } from "@revoada/fabric/internal";
import { memoryNetwork } from "@revoada/fabric/memory";
import { systemClock } from "@revoada/fabric/node";
import { privateKey, resourceKey } from "@revoada/fabric/objects";
import { expect, onTestFinished, test } from "vitest";
import { temporaryDirectory } from "../helpers.ts";

const keyOf = (name: string, kind = "Dataset") => resourceKey({ kind, name });
const all = resourceRange({ group: "", kind: "Dataset" });
const size = 1_048_577;
const large = (letter: string) => Buffer.alloc(size, letter);
/** The letter that fills a whole large value. */
const letterOf = (entry?: CatalogEntry) => [..."abc"].find((letter) => entry && large(letter).equals(entry.value));

async function setUp(voters = 1, quotaBytes = 100 * size) {
  const raw = localCatalog();
  const catalog = withLargeValues(raw, async () => content.values);
  const transport = memoryNetwork({ clock: systemClock() }).transport(parseNodeId("1".repeat(64)));
  const members = () =>
    [..."123"]
      .slice(0, voters)
      .map((digit) => ({ id: parseNodeId(digit.repeat(64)), zone: "a", isVoter: true, isAlive: digit === "1" }));
  const content = await openClusterContent({
    directory: temporaryDirectory(),
    transport,
    catalog: raw,
    members,
    quotaBytes,
  });
  onTestFinished(async () => {
    await content[Symbol.asyncDispose]();
    catalog.close();
  });
  const put = (key: Uint8Array, value: Uint8Array) =>
    catalog.txn({ compare: [], then: [{ type: "put", key, value }], else: [] });
  return { raw, catalog, content, put };
}

test("a value above 1 MiB is stored as a reference, and returned whole by reads, results and watches", async () => {
  const { raw, catalog, put } = await setUp();
  await put(keyOf("one"), large("a"));
  const watch = catalog.watch({ ...all, signal: new AbortController().signal })[Symbol.asyncIterator]();
  const { results } = await put(keyOf("one"), large("b"));
  const [event] = (await watch.next()).value.events;
  expect(results.map((result) => result.type === "put" && letterOf(result.previous))).toEqual(["a"]);
  expect([event.previous, event.entry, await catalog.get(keyOf("one"))].map(letterOf)).toEqual(["a", "b", "b"]);
  expect(Buffer.from((await raw.get(keyOf("one")))!.value).toString("hex")).toMatch(
    /^ff52564452454601[0-9a-f]{64}00100001$/,
  );
});

test("a replaced large value is resolved if the catalog returns it in a brief result", async () => {
  const { raw, content, put } = await setUp();
  await put(keyOf("one"), large("a"));
  const verbose = { txn: (transaction) => raw.txn(transaction) } as Catalog;
  const { results } = await withLargeValues(verbose, async () => content.values).txn(
    { compare: [], then: [{ type: "put", key: keyOf("one"), value: Buffer.from("small") }], else: [] },
    { brief: true },
  );
  expect(results.map((result) => result.type === "put" && letterOf(result.previous))).toEqual(["a"]);
});

test("a large value is not compared with its reference", async () => {
  const { catalog, put } = await setUp();
  const { revision } = await put(keyOf("one"), large("a"));
  expect(catalog.revisionIfDifferent?.(keyOf("one"), large("a"))).toBeUndefined();
  expect(catalog.revisionIfDifferent?.(keyOf("one"), Buffer.from("small"))).toBe(revision);
});

test("a page is limited by the real sizes of its values", async () => {
  const { catalog, put } = await setUp();
  for (const letter of "abc") await put(keyOf(letter), large(letter));
  const { entries, more } = await catalog.range({ ...all, maxBytes: 2 * size + 100 });
  expect([entries.map(letterOf), more]).toEqual([["a", "b"], true]);
});

test("a Secret, a private value and a value above 12 MiB are refused without becoming blobs", async () => {
  const { content, put } = await setUp();
  for (const [key, value] of [
    [keyOf("one", "Secret"), large("a")],
    [privateKey("access", Buffer.from("keys")), large("a")],
    [keyOf("one"), Buffer.alloc(12 * size)],
  ] as const)
    await expect(put(key, value)).rejects.toMatchObject({ code: "CATALOG_TOO_LARGE" });
  expect(content.blobs.list()).toEqual([]);
});

test("a value is not committed without all of its copies", async () => {
  const { catalog, put } = await setUp(3);
  await expect(put(keyOf("one"), large("a"))).rejects.toThrow("stored 1 of 3 required copies");
  expect(await catalog.get(keyOf("one"))).toBeUndefined();
});

test("a replaced value is kept until its revision is compacted", async () => {
  const { catalog, content, put } = await setUp();
  const freed: number[] = [];
  for (const { revision } of [await put(keyOf("one"), large("a")), await put(keyOf("one"), large("b"))]) {
    await catalog.compact(revision);
    await content.sweep();
    freed.push(await content.blobs.collect());
  }
  expect([freed, letterOf(await catalog.get(keyOf("one")))]).toEqual([[0, 1], "b"]);
});

test("replaced values give way when the content store is full, and current ones do not", async () => {
  const { raw, catalog, put } = await setUp(1, 2 * size + 100_000);
  for (const letter of "abc") await put(keyOf("one"), large(letter));
  await put(keyOf("two"), large("a"));
  await expect(put(keyOf("three"), large("b"))).rejects.toMatchObject({ code: "CONTENT_NO_SPACE" });
  expect(letterOf(await catalog.get(keyOf("one")))).toBe("c");
  expect(valueBytes((await raw.get(keyOf("one")))!.value)).toBe(size);
});

test("a snapshot without large values keeps the catalog's own format", async () => {
  const { raw, catalog, put } = await setUp();
  await put(keyOf("small"), Buffer.from("small"));
  expect(await buffer(catalog.snapshot())).toEqual(await buffer(raw.snapshot()));
});

test("a snapshot restores large values into another cluster, unless it is damaged", async () => {
  const source = await setUp();
  const { catalog, content } = await setUp();
  await source.put(keyOf("one"), large("a"));
  const snapshot = await buffer(source.catalog.snapshot());
  for (const damaged of [
    Buffer.from(snapshot).fill("x", 100, 101),
    snapshot.subarray(0, 1000),
    snapshot.subarray(0, -1),
  ])
    await expect(catalog.restore(Readable.from([damaged]))).rejects.toMatchObject({ code: "CATALOG_SNAPSHOT_INVALID" });
  expect(await catalog.get(keyOf("one"))).toBeUndefined();
  await catalog.restore(Readable.from([snapshot]));
  await content.sweep();
  await content.blobs.collect();
  expect(letterOf(await catalog.get(keyOf("one")))).toBe("a");
});

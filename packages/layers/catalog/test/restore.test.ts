import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type CatalogFront, localCatalog } from "@revoada/catalog";
import { fileStore } from "@revoada/catalog/file";
import type { RestoredEntry } from "@revoada/fabric";
import { afterAll, expect, test, vi } from "vitest";
import { firstDigest } from "../src/core/restoring.ts";
import { nextDigest } from "../src/restore-digest.ts";
import { FileSpool } from "../src/store/file-spool.ts";
import { all, put, show, text } from "./support.ts";

const root = mkdtempSync(join(tmpdir(), "revoada-restore-"));
afterAll(() => rmSync(root, { recursive: true }));

/** Four chunks of a restore. */
const large = Array.from({ length: 10 }, (_, index): [string, string] => [`key-${index}`, `${index}`.repeat(300_000)]);

async function snapshotOf(entries: readonly [string, string][]): Promise<Buffer> {
  using source = localCatalog();
  await source.txn({ compare: [], then: entries.map(([key, value]) => put(key, value)), else: [] });
  const chunks: Uint8Array[] = [];
  for await (const chunk of source.snapshot()) chunks.push(chunk);
  return Buffer.concat(chunks);
}

async function* streamOf(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}

/** A catalog in a file, with one key. */
async function durable(): Promise<
  { catalog: CatalogFront; directory: string; commands: () => number } & AsyncDisposable
> {
  const directory = mkdtempSync(join(root, "store-"));
  const store = await fileStore({ directory });
  const writable = vi.fn(() => true);
  const catalog = localCatalog({ store, writable });
  await catalog.txn({ compare: [], then: [put("mine", "1")], else: [] });
  writable.mockClear();
  return {
    catalog,
    directory,
    commands: () => writable.mock.calls.length,
    [Symbol.asyncDispose]() {
      catalog.close();
      return store.close();
    },
  };
}

test("a restore through a file store's spool keeps every entry and never shows a file", async () => {
  await using target = await durable();
  const files = readdirSync(target.directory);
  const bytes = await snapshotOf(large);
  await target.catalog.restore(
    (async function* () {
      yield bytes.subarray(0, 2_000_000);
      expect(readdirSync(target.directory)).toEqual(files);
      yield bytes.subarray(2_000_000);
    })(),
  );
  expect(await all(target.catalog)).toEqual(large);
  expect(target.commands()).toBe(6);
});

test("a snapshot whose last byte is wrong proposes nothing, although its chunks were spooled", async () => {
  await using target = await durable();
  const bytes = await snapshotOf(large);
  bytes[bytes.length - 1]! ^= 1;
  await expect(target.catalog.restore(streamOf(bytes))).rejects.toThrow("checksum mismatch");
  expect(target.commands()).toBe(0);
});

test("a spool takes at most a third of the free disk space", async () => {
  let freeBytes = 900;
  await using spool = await FileSpool.open(root, async () => freeBytes);
  for (; freeBytes > 600; freeBytes -= 100) await spool.append(new Uint8Array(100));
  await expect(spool.append(new Uint8Array(1))).rejects.toMatchObject({
    code: "CATALOG_TOO_LARGE",
    message: expect.stringContaining("not enough disk space: 900 bytes are free"),
  });
});

test("a spool in a missing directory fails with the cause", async () => {
  await expect(FileSpool.open(join(root, "missing"))).rejects.toMatchObject({
    code: "CATALOG_STORE_FAILED",
    message: expect.stringContaining("ENOENT"),
  });
});

test("transform gets entries before the snapshot has ended", async () => {
  using catalog = localCatalog();
  const bytes = await snapshotOf(large);
  const seen: string[] = [];
  async function* transform(batches: AsyncIterable<readonly RestoredEntry[]>) {
    for await (const batch of batches) {
      seen.push(...batch.map(({ key }) => show(key)));
      yield batch.map(({ key, value }) => ({ key, value: value.subarray(0, 1) }));
    }
  }
  async function* halves() {
    yield bytes.subarray(0, 700_000);
    expect(seen).toEqual(["key-0", "key-1"]);
    yield bytes.subarray(700_000);
  }
  await catalog.restore(halves(), { transform });
  expect(await all(catalog)).toEqual(large.map(([key, value]) => [key, value[0]]));
});

test("a transform that stops early or hides an error restores nothing", async () => {
  await using target = await durable();
  const bytes = await snapshotOf(large);
  async function* first(batches: AsyncIterable<readonly RestoredEntry[]>) {
    for await (const batch of batches) {
      yield batch;
      return;
    }
  }
  async function* hiding(batches: AsyncIterable<readonly RestoredEntry[]>) {
    try {
      yield* batches;
    } catch {
      yield [];
    }
  }
  const withTrailer = Buffer.concat([bytes, text("x")]);
  await expect(target.catalog.restore(streamOf(bytes), { transform: first })).rejects.toThrow("not read to its end");
  await expect(target.catalog.restore(streamOf(withTrailer), { transform: hiding })).rejects.toThrow(
    "not read to its end",
  );
  expect(target.commands()).toBe(0);
});

test("rewrite gets all entries at once and may return them in any order", async () => {
  using catalog = localCatalog();
  await catalog.restore(streamOf(await snapshotOf(large)), {
    rewrite: async (entries) => [
      { key: text("z"), value: text(`${entries.length}`) },
      { key: text("a"), value: entries[9]!.key },
    ],
  });
  expect(await all(catalog)).toEqual([
    ["a", "key-9"],
    ["z", "10"],
  ]);
});

test("the digest of staged chunks is that of earlier releases", () => {
  const digest = [text("one"), text("two")].reduce(nextDigest, firstDigest());
  expect(Buffer.from(digest).toString("hex")).toBe("b9f0cc527d38ea48d83c4c438121181ab01d99e83415306be2ac88792c40a8f3");
});

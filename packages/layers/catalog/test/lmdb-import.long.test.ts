import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { crc32, gunzipSync } from "node:zlib";
import { localCatalog } from "@revoada/catalog";
import { fileStore } from "@revoada/catalog/file";
import type { MachineStore } from "@revoada/fabric";
import { open } from "lmdb";
import { afterAll, expect, test } from "vitest";
import { text } from "./support.ts";

const root = mkdtempSync(join(tmpdir(), "revoada-lmdb-"));
afterAll(() => rmSync(root, { recursive: true, force: true }));
let directories = 0;

const testdata = (name: string): Buffer => gunzipSync(readFileSync(join(import.meta.dirname, "testdata", name)));

function directoryWith(bytes: Buffer): string {
  const directory = join(root, String(directories++));
  mkdirSync(directory);
  writeFileSync(join(directory, "data.mdb"), bytes);
  return directory;
}

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");
const contentsOf = (store: MachineStore): unknown =>
  Object.fromEntries(
    store.trees().map((tree) => [tree, [...store.range(tree)].map(({ key, value }) => [hex(key), hex(value)])]),
  );

test.each(["written", "replaced"])("a store that release 0.1.0 has %s opens whole, and stays so", async (name) => {
  const expected: unknown = JSON.parse(testdata(`lmdb-${name}.json.gz`).toString());
  const directory = directoryWith(testdata(`lmdb-${name}.mdb.gz`));
  const first = await fileStore({ directory });
  expect(contentsOf(first)).toEqual(expected);
  await first.close();
  await using second = await fileStore({ directory });
  expect(contentsOf(second)).toEqual(expected);
  using catalog = localCatalog({ store: second });
  expect(catalog.revision()).toBe(41);
});

/** An LMDB file as release 0.1.0 wrote them, with enough records for several levels and values on pages of their own. */
async function largeFile(): Promise<Buffer> {
  const path = join(root, `large-${directories++}.mdb`);
  const database = open<Uint8Array, Uint8Array>({ path, noSubdir: true, keyEncoding: "binary", encoding: "binary" });
  const put = (key: Buffer, value: Buffer): void => {
    const record = Buffer.concat([Buffer.alloc(4), value]);
    record.writeUInt32BE(crc32(value, crc32(key)));
    database.putSync(key, record);
  };
  database.transactionSync(() => {
    put(Buffer.of(0, 1), Buffer.from("RVDSTORE\0\x01"));
    for (let index = 0; index < 20_000; index++)
      put(Buffer.from(`\x01tkey ${index}`), Buffer.alloc(index % 1_000 === 0 ? 20_000 : index % 90, index));
  });
  await database.close();
  return readFileSync(path);
}

test("a large store is taken over with every record, and one with a damaged record is refused", async () => {
  const bytes = await largeFile();
  await using store = await fileStore({ directory: directoryWith(bytes) });
  expect(store.count?.("t")).toBe(20_000);
  expect(store.get("t", text("key 3000"))).toEqual(new Uint8Array(20_000).fill(3_000 % 256));
  const at = bytes.indexOf("key 12345");
  for (const offset of [0, 3, 9]) {
    const damaged = Buffer.from(bytes);
    damaged[at + offset]! ^= 1;
    const directory = directoryWith(damaged);
    await expect(fileStore({ directory })).rejects.toMatchObject({ code: "CATALOG_STORE_CORRUPT" });
    // A store that could not be imported is left unchanged.
    expect(readFileSync(join(directory, "data.mdb")).equals(damaged)).toBe(true);
  }
});

test("an import that was killed at any moment is done again from the beginning", async () => {
  const expected: unknown = JSON.parse(testdata("lmdb-written.json.gz").toString());
  const old = testdata("lmdb-written.mdb.gz");
  const finished = directoryWith(old);
  await (await fileStore({ directory: finished })).close();
  const written = readFileSync(join(finished, "data.mdb"));
  for (const share of [0, 0.3, 0.9, 1]) {
    const directory = directoryWith(old);
    writeFileSync(join(directory, "data.mdb.new"), written.subarray(0, share * written.length));
    await using store = await fileStore({ directory });
    expect(contentsOf(store)).toEqual(expected);
    expect(readdirSync(directory).filter((name) => name.startsWith("data"))).toEqual(["data.mdb"]);
  }
});

test("a damaged store of an earlier release is not replaced by an empty one", async () => {
  const bytes = testdata("lmdb-written.mdb.gz");
  bytes.fill(0xff, 2 * 4_096);
  const directory = directoryWith(bytes);
  await expect(fileStore({ directory, damaged: "replace" })).rejects.toMatchObject({ code: "CATALOG_STORE_CORRUPT" });
  expect(readFileSync(join(directory, "data.mdb")).equals(bytes)).toBe(true);
});

test("a store whose newest root record was not written whole is taken over as it was before", async () => {
  const bytes = testdata("lmdb-written.mdb.gz");
  const newest = bytes.readBigUInt64LE(152) > bytes.readBigUInt64LE(4_096 + 152) ? 0 : 4_096;
  bytes.fill(0, newest, newest + 512);
  await using store = await fileStore({ directory: directoryWith(bytes) });
  using catalog = localCatalog({ store });
  expect(catalog.revision()).toBeLessThanOrEqual(41);
});

import { localCatalog } from "@revoada/catalog";
import type { Catalog } from "@revoada/fabric";
import { privateKey, resourceKey } from "@revoada/fabric/objects";
import { expect, test } from "vitest";
import { accessOwner, encryptedCatalog, type ValueCipher } from "../src/encrypted-catalog.ts";

const cipher: ValueCipher = {
  encrypt: async (_key, value) => Buffer.concat([Buffer.from("encrypted "), value]),
  decrypt: () => Promise.reject(new Error("a restore decrypts nothing")),
};
const configMap = resourceKey({ kind: "ConfigMap", namespace: "default", name: "a" });
const secret = resourceKey({ kind: "Secret", namespace: "default", name: "a" });
const accessKey = (name: string) => privateKey(accessOwner, Buffer.from(name));
const laterKey = (name: string) => privateKey("later", Buffer.from(name));

async function put(catalog: Catalog, ...entries: [Uint8Array, string][]) {
  const then = entries.map(([key, value]) => ({ type: "put" as const, key, value: Buffer.from(value) }));
  await catalog.txn({ compare: [], then, else: [] });
}

/** A value of this size ends a batch of the snapshot. */
const large = "x".repeat(300_000);

test.each([
  ["has no keys after them", []],
  ["has a key after them", ["later"]],
  ["has several batches after them", [large, large, large]],
])("a restore keeps the cluster's access keys and encrypts plain Secrets if the snapshot %s", async (_, later) => {
  using source = localCatalog();
  using target = localCatalog();
  await put(
    source,
    [configMap, "map"],
    [secret, "plain"],
    [accessKey("keyring"), "theirs"],
    [accessKey("z"), "theirs"],
  );
  for (const [index, value] of later.entries()) await put(source, [laterKey(`${index}`), value]);
  await put(target, [accessKey("authority"), "own authority"], [accessKey("keyring"), "own keyring"]);
  await encryptedCatalog(target, cipher).restore(source.snapshot());
  const { entries } = await target.range({ start: Uint8Array.of(0), end: Uint8Array.of(255, 255) });
  expect(entries.map(({ value }) => Buffer.from(value).toString())).toEqual([
    "encrypted plain",
    "map",
    "own authority",
    "own keyring",
    ...later,
  ]);
});

import { catalogMachine, localCatalog, memoryStore } from "@revoada/catalog";
import { expect, test } from "vitest";
import { hasSkipped } from "../src/core/spaces/counters.ts";
import { decodeCanonical } from "../src/core/cbor.ts";
import { metaTree, stateKey } from "../src/core/store-keys.ts";
import { put } from "./support.ts";

test.each([
  ["by a count leaves a state that earlier releases read", undefined, 1],
  ["by the clock leaves a state that earlier releases refuse", Date.UTC(2027, 0), 3],
])("a skip %s", async (_, wallMs, version) => {
  const store = memoryStore();
  const machine = catalogMachine();
  const storedVersion = () => (decodeCanonical(store.get(metaTree, stateKey)!) as number[])[0];
  store.transact((transaction) => machine.skipRevisions?.(transaction, 1_000, wallMs));
  expect(storedVersion()).toBe(version);
  expect(hasSkipped(store)).toBe(wallMs !== undefined);
  using catalog = localCatalog({ store });
  await catalog.txn({ compare: [], then: [put("key", "value")], else: [] });
  expect(storedVersion()).toBe(version);
});

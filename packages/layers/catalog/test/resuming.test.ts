import { catalogMachine, localCatalog, memoryStore } from "@revoada/catalog";
import type { Catalog, MachineStore, ResourceSelector, Revision } from "@revoada/fabric";
import { resourceKeyMatcher, resourceRange } from "@revoada/fabric/internal";
import { resourceKey } from "@revoada/fabric/objects";
import { expect, test } from "vitest";
import { text } from "./support.ts";

const keyOf = (kind: string, namespace: string) => resourceKey({ kind, namespace, name: "one" });
const change = (catalog: Catalog, type: "put" | "delete", kind: string, namespace: string) =>
  catalog.txn({ compare: [], then: [{ type, key: keyOf(kind, namespace), value: text("v") }], else: [] });

/** Lamps in `a` last changed at revision 1, and those in `b` at 3. The floor is 5, and both change again at 6 and 7. */
async function compacted(): Promise<MachineStore> {
  const store = memoryStore();
  using catalog = localCatalog({ store });
  await change(catalog, "put", "Lamp", "a");
  await change(catalog, "put", "Lamp", "b");
  await change(catalog, "delete", "Lamp", "b");
  await catalog.compact(catalog.revision());
  for (const namespace of "ab") await change(catalog, "put", "Noise", namespace);
  await catalog.compact(catalog.revision());
  for (const namespace of "ab") await change(catalog, "put", "Lamp", namespace);
  return store;
}

async function firstAfterRestart(store: MachineStore, selector: ResourceSelector, from: number): Promise<string> {
  using catalog = localCatalog({ store });
  const batches = catalog.watch({
    ...resourceRange(selector),
    ...(selector.group === undefined && { matchesKey: resourceKeyMatcher(selector), matchesByPrefix: true }),
    fromRevision: from as Revision,
    signal: new AbortController().signal,
  });
  for await (const { type, revision } of batches) return type === "reset" ? type : `revision ${revision}`;
  return "nothing";
}

test.each([
  [{ group: "", kind: "Lamp", namespace: "a" }, 2, "revision 6"],
  [{ group: "", kind: "Lamp", namespace: "a" }, 1, "reset"],
  [{ group: "", kind: "Lamp", namespace: "b" }, 3, "reset"],
  [{ group: "", kind: "Lamp" }, 4, "revision 6"],
  [{ kind: "Lamp" }, 4, "revision 6"],
  [{ kind: "Lamp" }, 3, "reset"],
  [{}, 4, "reset"],
])("a watch of %j from the compacted revision %i begins with: %s", async (selector, from, expected) => {
  expect(await firstAfterRestart(await compacted(), selector, from)).toBe(expected);
});

test("no watch resumes across a recovery, also after the next compaction", async () => {
  const store = await compacted();
  store.transact((transaction) => catalogMachine().skipRevisions?.(transaction, 1_000));
  expect(await firstAfterRestart(store, { kind: "Lamp" }, 8)).toBe("reset");
  using catalog = localCatalog({ store });
  await catalog.compact((await change(catalog, "put", "Lamp", "a")).revision);
  expect(await firstAfterRestart(store, { kind: "Lamp" }, 8)).toBe("reset");
});

test("a change that is forgotten among thousands of namespaces still resets its watch", async () => {
  const store = await compacted();
  using catalog = localCatalog({ store });
  for (let index = 0; index < 4_200; index++) await change(catalog, "put", "Noise", `n${index}`);
  await catalog.compact((await change(catalog, "put", "Lamp", "a")).revision);
  expect([...store.range("catalog/compacted")].length).toBeLessThan(4_096);
  expect(await firstAfterRestart(store, { kind: "Lamp" }, 7)).toBe("reset");
  expect(await firstAfterRestart(store, { kind: "Lamp" }, 4_000)).toBe("revision 4208");
});

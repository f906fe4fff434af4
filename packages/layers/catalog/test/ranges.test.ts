import { localCatalog, memoryStore } from "@revoada/catalog";
import type { CatalogOperation, MachineStore, StoreReader } from "@revoada/fabric";
import { resourceRange } from "@revoada/fabric/internal";
import { virtualClock } from "@revoada/fabric/memory";
import { resourceKey } from "@revoada/fabric/objects";
import { expect, test } from "vitest";
import { LastChanges } from "../src/last-changes.ts";

const everything = { start: Uint8Array.of(0), end: Uint8Array.of(255) };
const valueTree = "catalog/0/history";

/** A store that counts the records read from each tree. */
function countingStore(): { readonly store: MachineStore; readonly reads: Map<string, number> } {
  const store = memoryStore();
  const reads = new Map<string, number>();
  const count = (tree: string): void => void reads.set(tree, (reads.get(tree) ?? 0) + 1);
  const counted = <T extends StoreReader>(reader: T): T =>
    new Proxy(reader, {
      get(target, name) {
        if (name === "view") return () => counted(store.view());
        if (name === "get")
          return (tree: string, key: Uint8Array) => {
            count(tree);
            return target.get(tree, key);
          };
        if (name === "range")
          return function* (...request: Parameters<StoreReader["range"]>) {
            for (const entry of target.range(...request)) {
              count(request[0]);
              yield entry;
            }
          };
        const value: unknown = Reflect.get(target, name, target);
        return typeof value === "function" ? value.bind(target) : value;
      },
    });
  return { store: counted(store), reads };
}

async function filled(count: number, valueBytes = 10) {
  const { store, reads } = countingStore();
  const clock = virtualClock();
  const catalog = localCatalog({ store, clock });
  const puts = Array.from({ length: count }, (_, index): CatalogOperation => {
    const key = resourceKey({ kind: "Small", name: `s${index}` });
    return { type: "put", key, value: new Uint8Array(valueBytes) };
  });
  for (let at = 0; at < count; at += 500) await catalog.txn({ compare: [], then: puts.slice(at, at + 500), else: [] });
  reads.clear();
  return { catalog, clock, reads };
}

test("an uncounted page reads only the entries that it returns", async () => {
  const { catalog, reads } = await filled(3_000);
  const page = await catalog.range({ ...everything, limit: 10, count: false });
  expect(page).toMatchObject({ more: true, count: 10 });
  expect(reads.get("catalog/0/current")).toBeLessThanOrEqual(12);
  expect(reads.get(valueTree)).toBe(10);
});

test("counting a range reads no values", async () => {
  const { catalog, clock, reads } = await filled(3_000);
  const page = await clock.run(catalog.range({ ...everything, limit: 10 }));
  expect(page).toMatchObject({ more: true, count: 3_000 });
  expect(reads.get(valueTree)).toBe(10);
});

test("a long range lets other work run, and shows the revision that it began with", async () => {
  const { catalog, clock } = await filled(3_000);
  const before = catalog.revision();
  const reading = catalog.range(everything);
  let turns = 0;
  const count = (): void => {
    turns += 1;
    if (turns === 1)
      void catalog.txn({
        compare: [],
        then: [{ type: "delete", key: everything.start, end: everything.end }],
        else: [],
      });
    clock.nextTurn(count);
  };
  clock.nextTurn(count);
  const page = await clock.run(reading);
  expect([page.entries.length, page.revision]).toEqual([3_000, before]);
  expect(turns).toBeGreaterThan(5);
});

test("a range that is aborted between two turns rejects", async () => {
  const { catalog, clock } = await filled(3_000);
  const controller = new AbortController();
  const reading = catalog.range(everything, { signal: controller.signal });
  const outcome = expect(clock.run(reading)).rejects.toThrow("enough");
  controller.abort(new Error("enough"));
  await outcome;
});

test("the last change of a kind does not move with other kinds", async () => {
  using catalog = localCatalog();
  const put = async (kind: string) => {
    const key = resourceKey({ kind, name: "a" });
    return (await catalog.txn({ compare: [], then: [{ type: "put", key, value: key }], else: [] })).revision;
  };
  const changed = async (kind?: string) =>
    (await catalog.range(resourceRange(kind === undefined ? {} : { group: "", kind }))).changedRevision;
  const pod = await put("Pod");
  const service = await put("Service");
  expect([await changed("Pod"), await changed("Service"), await changed()]).toEqual([pod, service, service]);
  const key = resourceKey({ kind: "Pod", name: "a" });
  const deletion = await catalog.txn({ compare: [], then: [{ type: "delete", key }], else: [] });
  expect([await changed("Pod"), await changed("Service")]).toEqual([deletion.revision, service]);
});

test("an evicted prefix reports a later change, never an earlier one", () => {
  const changes = new LastChanges(5, 4);
  const range = (kind: string) => resourceRange({ group: "", kind });
  const within = (kind: string) => changes.within(range(kind).start, range(kind).end);
  expect(within("Pod")).toBe(5);
  changes.add(resourceKey({ kind: "Pod", name: "a" }), 6);
  expect(within("Pod")).toBe(6);
  changes.add(resourceKey({ kind: "Service", name: "a" }), 7);
  changes.add(resourceKey({ kind: "Job", name: "a" }), 8);
  expect(within("Pod")).toBe(7);
  expect(within("Job")).toBe(8);
});

test("a page at a past revision is counted without scanning its range", async () => {
  const { store, reads } = countingStore();
  using catalog = localCatalog({ store });
  const key = (name: string) => resourceKey({ kind: "Small", name });
  const put = (name: string): CatalogOperation => ({ type: "put", key: key(name), value: Uint8Array.of(1) });
  const write = (...then: CatalogOperation[]) => catalog.txn({ compare: [], then, else: [] });
  const { revision } = await write(...Array.from({ length: 1000 }, (_, index) => put(`s${index}`)));
  await write(
    put("new"),
    put("newer"),
    put("newest"),
    { type: "delete", key: key("s1") },
    { type: "delete", key: key("s2") },
  );
  for (let version = 0; version < 20; version++) await write(put("s1"));
  reads.clear();
  const page = await catalog.range({ ...everything, revision, limit: 3 });
  expect(page).toMatchObject({ count: 1000, more: true });
  expect(page.entries).toMatchObject(["s0", "s1", "s2"].map((name) => ({ key: key(name), modRevision: revision })));
  expect(reads.get("catalog/0/versions")).toBeLessThan(20);
});

test("a watcher that is up to date gets its events without reading the store", async () => {
  const { store, reads } = countingStore();
  using catalog = localCatalog({ store });
  const range = resourceRange({ group: "", kind: "Pod" });
  const batches = catalog.watch({ ...range, signal: new AbortController().signal });
  const next = batches[Symbol.asyncIterator]().next();
  for (const kind of ["Job", "Service", "Pod"]) {
    const put = { type: "put", key: resourceKey({ kind, name: "a" }), value: Uint8Array.of(1) } as const;
    await catalog.txn({ compare: [], then: [put], else: [] });
  }
  expect((await next).value).toMatchObject({ type: "events", revision: 3 });
  expect(reads.get(valueTree)).toBeUndefined();
});

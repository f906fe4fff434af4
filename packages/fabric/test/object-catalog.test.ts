import type { ObjectWatchBatch, Revision } from "@revoada/fabric";
import { jsonObjectCodec, memoryCatalog } from "@revoada/fabric/memory";
import { objectCatalog, privateCatalog, updateObject } from "@revoada/fabric/objects";
import { expect, test } from "vitest";

const pod = (name: string, namespace = "default") => ({ kind: "Pod", namespace, name }) as const;
const service = { kind: "Service", namespace: "default", name: "web" } as const;

function fixture() {
  const catalog = memoryCatalog();
  const objects = objectCatalog(catalog, jsonObjectCodec());
  const put = async (ref: { kind: string; name: string; namespace?: string }, value: object) => {
    const { revision } = await objects.write({ writes: [{ type: "put", ref, value: { ...value } }] });
    return revision;
  };
  return { catalog, objects, put };
}

test("an object that was written is read with its revisions", async () => {
  const { objects, put } = fixture();
  const created = await put(pod("a"), { size: 1 });
  const changed = await put(pod("a"), { size: 2 });
  const found = await objects.get(pod("a"));
  expect(found).toMatchObject({ ref: pod("a"), revision: changed, createRevision: created, value: { size: 2 } });
  expect(await objects.get(pod("b"))).toBeUndefined();
});

test("a write whose expectation does not hold changes nothing", async () => {
  const { objects, put } = fixture();
  const revision = await put(pod("a"), { size: 1 });
  const create = { type: "put", ref: pod("a"), value: { size: 9 } } as const;
  const result = await objects.write({ expect: [{ ref: pod("a"), revision: 0 }], writes: [create] });
  expect(result).toEqual({ succeeded: false, revision });
  expect((await objects.get(pod("a")))?.value).toEqual({ size: 1 });
});

test("pages of a list show one revision and count what follows", async () => {
  const { objects, put } = fixture();
  for (const name of ["a", "b", "c"]) await put(pod(name), { name });
  await put(service, {});
  const selector = { group: "", kind: "Pod" };
  const first = await objects.list(selector, { limit: 2 });
  expect(first.items.map(({ ref }) => ref.name)).toEqual(["a", "b"]);
  expect(first).toMatchObject({ next: pod("b"), remaining: 1 });
  await put(pod("d"), {});
  const second = await objects.list(selector, { limit: 2, revision: first.revision, after: pod("b") });
  expect(second.items.map(({ ref }) => ref.name)).toEqual(["c"]);
  expect(second.next).toBeUndefined();
});

test("a selector without a group finds the kind in every group", async () => {
  const { objects, put } = fixture();
  await put(service, {});
  await put(pod("a"), {});
  const page = await objects.list({ kind: "Pod" }, { limit: 1 });
  expect(page.items.map(({ ref }) => ref)).toEqual([pod("a")]);
});

test("keys that name no object are passed over by lists and watches", async () => {
  const { catalog, objects, put } = fixture();
  const key = new TextEncoder().encode("/registry/pods/a");
  const signal = AbortSignal.timeout(5_000);
  const batches = objects.watch({}, { fromRevision: 2 as Revision, signal })[Symbol.asyncIterator]();
  await catalog.txn({ compare: [], then: [{ type: "put", key, value: key }], else: [] });
  await put(pod("a"), {});
  expect((await objects.list({})).items.map(({ ref }) => ref)).toEqual([pod("a")]);
  expect((await batches.next()).value).toMatchObject({ type: "progress" });
  expect((await batches.next()).value).toMatchObject({ type: "changes", changes: [{ object: { ref: pod("a") } }] });
  await batches.return?.();
});

test("a watch tells deletions with what was there before", async () => {
  const { objects, put } = fixture();
  const revision = await put(pod("a"), { size: 1 });
  await objects.write({ writes: [{ type: "delete", ref: pod("a") }] });
  const seen: ObjectWatchBatch[] = [];
  const stop = new AbortController();
  for await (const batch of objects.watch(
    { group: "", kind: "Pod" },
    { fromRevision: revision, signal: stop.signal },
  )) {
    seen.push(batch);
    if (seen.length === 2) stop.abort();
  }
  expect(seen[1]).toMatchObject({
    type: "changes",
    changes: [{ type: "delete", ref: pod("a"), previous: { value: { size: 1 } } }],
  });
});

test("a watch from a compacted revision ends with CATALOG_COMPACTED", async () => {
  const { catalog, objects, put } = fixture();
  for (const size of [1, 2, 3]) await put(pod("a"), { size });
  catalog.compact(4 as Revision);
  const watch = objects.watch({}, { fromRevision: 2 as Revision, signal: AbortSignal.timeout(5_000) });
  await expect(watch[Symbol.asyncIterator]().next()).rejects.toMatchObject({ code: "CATALOG_COMPACTED" });
});

test("an update that loses to another writer is retried", async () => {
  const { objects, put } = fixture();
  await put(pod("a"), { size: 1 });
  let looks = 0;
  await updateObject(objects, pod("a"), (current) => {
    looks += 1;
    if (looks === 1) void put(pod("a"), { size: 10 });
    return { size: (current?.value["size"] as number) + 1 };
  });
  expect(looks).toBe(2);
  await expect(updateObject(objects, pod("a"), (async () => ({ size: 0 })) as never)).rejects.toThrow("no promise");
  expect((await objects.get(pod("a")))?.value).toEqual({ size: 11 });
});

test("private keys are unseen by lists of objects and by other owners", async () => {
  const { catalog, objects } = fixture();
  const one = privateCatalog(catalog, "one");
  const other = privateCatalog(catalog, "one.two");
  const key = Uint8Array.of(7);
  await one.txn({ compare: [], then: [{ type: "put", key, value: Uint8Array.of(1) }], else: [] });
  const everything = { start: Uint8Array.of(0), end: Uint8Array.of(255) };
  expect((await one.range(everything)).entries.map((entry) => [...entry.key])).toEqual([[7]]);
  expect((await other.range(everything)).entries).toEqual([]);
  expect((await objects.list({})).items).toEqual([]);
});

test.each([
  { selector: { group: "", kind: "Pod" }, order: "key" },
  { selector: { group: "", kind: "Pod" }, order: "name" },
  { selector: { namespace: "default" }, order: "key" },
] as const)(
  "maxBytes ends the pages of $selector by $order early, and loses no object",
  async ({ selector, order }) => {
    const { objects, put } = fixture();
    for (const name of "abcdef") await put(pod(name), { text: "x".repeat(name === "a" ? 5_000 : 1_000) });
    const pages = [];
    for (let position = {}; ;) {
      const { items, next } = await objects.list(selector, { order, maxBytes: 2_500, ...position });
      pages.push(items.map(({ ref }) => ref.name).join(""));
      if (next === undefined) break;
      position = { after: next };
    }
    expect(pages).toEqual("kind" in selector ? ["a", "bc", "de", "f"] : ["a", "bcde", "f"]);
  },
);

test("a watch with a name is sent no other object", async () => {
  const { objects, put } = fixture();
  const fromRevision = await put(pod("b"), {});
  for (const ref of [pod("ab"), pod("a", "other"), pod("a")]) await put(ref, {});
  const options = { fromRevision, name: "a", signal: new AbortController().signal };
  const batches = objects.watch({ kind: "Pod", namespace: "default" }, options)[Symbol.asyncIterator]();
  expect((await batches.next()).value).toMatchObject({ changes: [{ object: { ref: pod("a") } }] });
  await batches.return?.();
});

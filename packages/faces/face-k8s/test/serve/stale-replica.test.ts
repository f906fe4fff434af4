import { FabricError } from "@revoada/fabric";
import { resourceKey } from "@revoada/fabric/objects";
import { afterAll, afterEach, beforeAll, expect, test, vi } from "vitest";
import { adminClient, created, mergePatch } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";

const configMaps = "/api/v1/namespaces/default/configmaps";
let face: Awaited<ReturnType<typeof startTestFace>>;
let ask: Awaited<ReturnType<typeof adminClient>>;

beforeAll(async () => {
  face = await startTestFace();
  ask = await adminClient(face);
});
afterEach(() => void vi.restoreAllMocks());
afterAll(() => face[Symbol.asyncDispose]());

const put = (name: string, data: object, metadata = {}) =>
  ask(`${configMaps}/${name}`, { method: "PUT", body: { metadata: { name, ...metadata }, data } });

const apply = (name: string, data: object, metadata = {}) =>
  ask(`${configMaps}/${name}?fieldManager=test`, {
    method: "PATCH",
    headers: { "content-type": "application/apply-patch+yaml" },
    body: { apiVersion: "v1", kind: "ConfigMap", metadata: { name, ...metadata }, data },
  });

/** Creates a ConfigMap whose stale reads never see a later change. */
async function frozen(name: string) {
  await created(ask, configMaps, { metadata: { name }, data: { color: "red" } });
  await freeze(name);
}

async function freeze(name: string) {
  const key = resourceKey({ kind: "ConfigMap", namespace: "default", name });
  const get = face.catalog.get.bind(face.catalog);
  const old = await get(key);
  vi.spyOn(face.catalog, "get").mockImplementation(async (wanted, options) =>
    options?.consistency === "stale" && Buffer.compare(wanted, key) === 0 ? old : get(wanted, options),
  );
}

test("an update of a current copy needs no linearizable read", async () => {
  await created(ask, configMaps, { metadata: { name: "current" } });
  const get = vi.spyOn(face.catalog, "get");
  expect((await put("current", { color: "blue" })).status).toBe(200);
  expect(get.mock.calls.map(([, options]) => options?.consistency)).toEqual(["stale"]);
});

test("an update that equals a stale copy is written", async () => {
  await frozen("back");
  await put("back", { color: "blue" });
  await put("back", { color: "red" });
  expect((await ask(`${configMaps}/back`)).json["data"]).toEqual({ color: "red" });
});

test("a resource version that is newer than a stale copy is accepted, and the copy's is refused", async () => {
  await frozen("versioned");
  const { json: old } = await ask(`${configMaps}/versioned`);
  const { json: newer } = await put("versioned", { color: "blue" });
  expect((await put("versioned", { color: "red" }, old["metadata"] as object)).status).toBe(409);
  expect((await put("versioned", { color: "green" }, newer["metadata"] as object)).status).toBe(200);
});

test.each(["", "?dryRun=All"])("a patch%s applies to the newest object, not to a stale copy", async (query) => {
  const name = `patched-${query.length}`;
  await frozen(name);
  await put(name, { color: "blue" });
  const { json } = await ask(`${configMaps}/${name}${query}`, mergePatch({ data: { size: "large" } }));
  expect(json["data"]).toEqual({ color: "blue", size: "large" });
});

test("an update of a deleted object is a 404, although a stale copy has it", async () => {
  await frozen("gone");
  await ask(`${configMaps}/gone`, { method: "DELETE" });
  expect((await put("gone", { color: "red" })).status).toBe(404);
  expect((await put("gone", { color: "blue" })).status).toBe(404);
});

test("a creating apply and a deletion need no linearizable read", async () => {
  const get = vi.spyOn(face.catalog, "get");
  expect((await apply("brief", {})).status).toBe(201);
  expect((await ask(`${configMaps}/brief`, { method: "DELETE" })).status).toBe(200);
  expect(get.mock.calls.map(([, options]) => options?.consistency)).toEqual(["stale", "stale"]);
});

test("an object that a stale replica lacks is applied to, replaced and deleted", async () => {
  await freeze("unseen");
  const { resourceVersion } = (await created(ask, configMaps, { metadata: { name: "unseen" }, data: { a: "1" } }))
    .metadata;
  expect((await apply("unseen", { b: "1" }, { resourceVersion })).json["data"]).toEqual({ a: "1", b: "1" });
  expect((await apply("unseen", { b: "2" })).json["data"]).toEqual({ a: "1", b: "2" });
  expect((await put("unseen", {})).status).toBe(200);
  expect((await ask(`${configMaps}/unseen`, { method: "DELETE" })).status).toBe(200);
  expect((await ask(`${configMaps}/unseen`)).status).toBe(404);
});

test.each(["", "?dryRun=All"])("a deletion%s respects a finalizer that a stale copy lacks", async (query) => {
  const name = `held-${query.length}`;
  await frozen(name);
  await put(name, {}, { finalizers: ["example.com/hold"] });
  expect((await ask(`${configMaps}/${name}${query}`, { method: "DELETE" })).json).toHaveProperty(
    "metadata.deletionTimestamp",
  );
});

test("a new object is deleted, although a stale copy of its predecessor is terminating", async () => {
  await created(ask, configMaps, { metadata: { name: "again", finalizers: ["example.com/hold"] } });
  await ask(`${configMaps}/again`, { method: "DELETE" });
  await freeze("again");
  await put("again", {});
  await created(ask, configMaps, { metadata: { name: "again" } });
  await ask(`${configMaps}/again`, { method: "DELETE" });
  expect((await ask(`${configMaps}/again`)).status).toBe(404);
});

test("a patch with an unknown outcome is not repeated", async () => {
  await created(ask, configMaps, { metadata: { name: "once", finalizers: ["example.com/first"] } });
  const txn = face.catalog.txn.bind(face.catalog);
  vi.spyOn(face.catalog, "txn").mockImplementationOnce(async (...call) => {
    await txn(...call);
    throw new FabricError("CATALOG_OUTCOME_UNKNOWN", "the leader was lost");
  });
  const { status } = await ask(`${configMaps}/once`, {
    method: "PATCH",
    headers: { "content-type": "application/json-patch+json" },
    body: [{ op: "add", path: "/metadata/finalizers/-", value: "example.com/second" }],
  });
  expect(status).toBe(504);
  const { json } = await ask(`${configMaps}/once`);
  expect(json["metadata"]).toMatchObject({ finalizers: ["example.com/first", "example.com/second"] });
});

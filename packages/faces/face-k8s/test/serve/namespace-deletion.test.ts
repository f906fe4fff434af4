import { afterAll, expect, test } from "vitest";
import { adminClient, created, eventually, mergePatch } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";

const face = await startTestFace({ hasControllers: true });
const ask = await adminClient(face);
afterAll(() => face[Symbol.asyncDispose]());

test.each([
  { name: "no-spec", fields: {} },
  { name: "empty-spec", fields: { spec: {}, status: {} } },
  { name: "active", fields: { spec: {}, status: { phase: "Active" } } },
  { name: "patched", fields: { spec: {} }, patch: { metadata: { labels: { a: "b" } } } },
])("deleting a namespace from another face deletes its content: $name", async ({ name, fields, patch }) => {
  const value = { apiVersion: "v1", kind: "Namespace", metadata: { name }, ...fields };
  await face.context.objects.write({ writes: [{ type: "put", ref: { kind: "Namespace", name }, value }] });
  const path = `/api/v1/namespaces/${name}`;
  if (patch !== undefined) await ask(path, mergePatch(patch));
  await created(ask, `${path}/configmaps`, { metadata: { name: "a" } });
  expect((await ask(path, { method: "DELETE" })).json).toMatchObject({ status: { phase: "Terminating" } });
  await eventually(ask, path).toMatchObject({ code: 404 });
  expect((await ask(`${path}/configmaps/a`)).status).toBe(404);
});

test("deleting a namespace whose finalizer was removed keeps its content", async () => {
  const path = "/api/v1/namespaces/finalized";
  const namespace = await created(ask, "/api/v1/namespaces", { metadata: { name: "finalized" } });
  await created(ask, `${path}/configmaps`, { metadata: { name: "a" } });
  await ask(`${path}/finalize`, { method: "PUT", body: { ...namespace, spec: {} } });
  await ask(path, { method: "DELETE" });
  expect((await ask(path)).status).toBe(404);
  expect((await ask(`${path}/configmaps/a`)).status).toBe(200);
});

test.each([
  { name: "overwritten", outcome: "gets its finalizer back", spec: {}, finalizers: ["kubernetes"] },
  { name: "malformed", outcome: "keeps malformed finalizers", spec: { finalizers: "abc" }, finalizers: "abc" },
])("a namespace that another face overwrites $outcome", async ({ name, spec, finalizers }) => {
  const path = `/api/v1/namespaces/${name}`;
  const { uid } = (await created(ask, "/api/v1/namespaces", { metadata: { name } })).metadata;
  await eventually(ask, `${path}/serviceaccounts/default`).toMatchObject({ kind: "ServiceAccount" });
  const value = { apiVersion: "v1", kind: "Namespace", metadata: { name }, spec };
  await face.context.objects.write({ writes: [{ type: "put", ref: { kind: "Namespace", name }, value }] });
  await eventually(ask, path).toMatchObject({ metadata: { uid }, spec: { finalizers } });
});

test("a namespace's pods go first, and nothing replaces them", async () => {
  const path = "/api/v1/namespaces/ordered";
  await created(ask, "/api/v1/namespaces", { metadata: { name: "ordered" } });
  await eventually(ask, `${path}/serviceaccounts/default`).toMatchObject({ kind: "ServiceAccount" });
  const labels = { app: "web" };
  const spec = { containers: [{ name: "main", image: "web:1" }] };
  await created(ask, `${path}/configmaps`, { metadata: { name: "settings" } });
  await created(ask, `${path}/pods`, { metadata: { name: "slow", finalizers: ["example.org/hold"] }, spec });
  await created(ask, `${path}/replicationcontrollers`, {
    metadata: { name: "web" },
    spec: { template: { metadata: { labels }, spec } },
  });
  await eventually(ask, `${path}/pods`).toHaveProperty("items.length", 2);
  await ask(path, { method: "DELETE" });
  await eventually(ask, path).toHaveProperty("status.conditions");
  await eventually(ask, `${path}/pods`).toMatchObject({
    items: [{ metadata: { deletionTimestamp: expect.any(String) } }],
  });
  for (const kept of ["configmaps/settings", "serviceaccounts/default"])
    expect((await ask(`${path}/${kept}`)).status).toBe(200);
  await ask(`${path}/pods/slow`, mergePatch({ metadata: { finalizers: null } }));
  await eventually(ask, path).toMatchObject({ code: 404 });
});

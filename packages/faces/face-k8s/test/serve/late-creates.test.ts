import { afterAll, describe, expect, test } from "vitest";
import { adminClient, created, eventually, mergePatch } from "../support/client.ts";
import { overtake } from "../support/overtake.ts";
import { startTestFace } from "../support/test-face.ts";

const face = await startTestFace({ hasControllers: true });
const ask = await adminClient(face);
afterAll(() => face[Symbol.asyncDispose]());

async function namespace(name: string) {
  await created(ask, "/api/v1/namespaces", { metadata: { name } });
  const path = `/api/v1/namespaces/${name}`;
  return { path, collection: `${path}/secrets`, type: {}, selector: { kind: "Secret", namespace: name } };
}

async function definition(name: string) {
  const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
  const group = `${name}.example.com`;
  const versions = [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema: { type: "object" } } }];
  const spec = { group, scope: "Cluster", names: { plural: "birds", kind: "Bird" }, versions };
  await created(ask, definitions, { metadata: { name: `birds.${group}` }, spec });
  const collection = `/apis/${group}/v1/birds`;
  await eventually(ask, collection).toHaveProperty("items");
  const type = { apiVersion: `${group}/v1`, kind: "Bird" };
  return { path: `${definitions}/birds.${group}`, collection, type, selector: { group } };
}

describe.each([
  ["namespace", namespace, 404],
  ["definition", definition, 405],
])("an admitted create whose %s", (_, prepare, refusal) => {
  test("is deleted before the commit leaves nothing behind", async () => {
    const { path, collection, type, selector } = await prepare("deleted");
    overtake(face, "late", async () => {
      await ask(path, { method: "DELETE" });
      await eventually(ask, path).toMatchObject({ code: 404 });
    });
    const { status } = await ask(collection, { method: "POST", body: { ...type, metadata: { name: "late" } } });
    expect([status, (await face.context.objects.list(selector)).items]).toEqual([refusal, []]);
  });

  test("is updated before the commit succeeds", async () => {
    const { path, collection, type } = await prepare("updated");
    overtake(face, "late", () => ask(path, mergePatch({ metadata: { labels: { a: "b" } } })));
    expect((await ask(collection, { method: "POST", body: { ...type, metadata: { name: "late" } } })).status).toBe(201);
  });
});

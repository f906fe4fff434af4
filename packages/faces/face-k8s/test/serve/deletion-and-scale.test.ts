import { afterAll, expect, test } from "vitest";
import { adminClient, created, eventually } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";

const face = await startTestFace({ hasControllers: true });
const ask = await adminClient(face);
afterAll(() => face[Symbol.asyncDispose]());

const template = (app: string, restartPolicy: string) => ({
  metadata: { labels: { app } },
  spec: { restartPolicy, containers: [{ name: "main", image: "web:1" }] },
});
const controllers = "/api/v1/namespaces/default/replicationcontrollers";

test.each([
  ["job", "/apis/batch/v1/namespaces/default/jobs", "Never"],
  ["controller", controllers, "Always"],
])("deleting a %s without a policy orphans its pods", async (name, path, restartPolicy) => {
  const pods = `/api/v1/namespaces/default/pods?labelSelector=app=${name}`;
  await created(ask, path, { metadata: { name }, spec: { template: template(name, restartPolicy) } });
  await eventually(ask, pods).toHaveProperty("items.length", 1);
  await ask(`${path}/${name}`, { method: "DELETE" });
  await eventually(ask, `${path}/${name}`).toMatchObject({ code: 404 });
  const { json } = await ask(pods);
  expect(json).toHaveProperty("items.length", 1);
  expect(json).not.toHaveProperty("items.0.metadata.ownerReferences.0");
});

test("an apply to scale conflicts with the manager of the replicas, unless it is forced", async () => {
  await created(ask, `${controllers}?fieldManager=first`, {
    metadata: { name: "scaled" },
    spec: { replicas: 1, template: template("scaled", "Always") },
  });
  const apply = (query: string) =>
    ask(`${controllers}/scaled/scale?fieldManager=second${query}`, {
      method: "PATCH",
      headers: { "content-type": "application/apply-patch+yaml" },
      body: { apiVersion: "autoscaling/v1", kind: "Scale", metadata: { name: "scaled" }, spec: { replicas: 2 } },
    });
  expect((await apply("")).json).toMatchObject({ code: 409, details: { causes: [{ field: ".spec.replicas" }] } });
  expect((await apply("&force=true")).json).toMatchObject({ kind: "Scale", spec: { replicas: 2 } });
});

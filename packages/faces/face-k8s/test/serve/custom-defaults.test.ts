import type { ObjectValue } from "@revoada/fabric";
import { afterAll, beforeEach, expect, test } from "vitest";
import { adminClient, created, eventually, mergePatch, watch } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";

const face = await startTestFace();
const ask = await adminClient(face);
afterAll(() => face[Symbol.asyncDispose]());

const version = (name: string, spec: object) => ({
  name,
  served: true,
  storage: name === "v1",
  subresources: { status: {} },
  schema: {
    openAPIV3Schema: {
      type: "object",
      properties: {
        spec: { type: "object", default: {}, properties: spec },
        status: { type: "object", default: { phase: "Waiting" }, properties: { phase: { type: "string" } } },
        template: {
          type: "object",
          "x-kubernetes-embedded-resource": true,
          "x-kubernetes-preserve-unknown-fields": true,
        },
      },
    },
  },
});
const size = { type: "integer" };
const text = { type: "string" };
await created(ask, "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
  metadata: { name: "doors.example.org" },
  spec: {
    group: "example.org",
    scope: "Cluster",
    names: { plural: "doors", kind: "Door" },
    versions: [
      version("v1", { width: { ...size, default: 80 }, height: size, old: text }),
      version("v2", { width: size, height: { ...size, default: 200 } }),
    ],
  },
});
const v1 = "/apis/example.org/v1/doors";
const v2 = "/apis/example.org/v2/doors";
beforeEach(() => eventually(ask, v2).toHaveProperty("items"));
const door = (name: string, more: object = {}) => ({
  apiVersion: "example.org/v1",
  kind: "Door",
  metadata: { name },
  ...more,
});
const defaults = { spec: { width: 80 }, status: { phase: "Waiting" } };

test("the default of a status shows in the response, in reads, lists and watches", async () => {
  const made = await created(ask, v1, door("a", { status: { phase: "Ignored" } }));
  expect(made).toMatchObject(defaults);
  expect((await ask(`${v1}/a`)).json).toEqual(made);
  expect((await ask(v1)).json["items"]).toEqual([made]);
  for await (const { object } of watch(face, `${v1}?watch=1`)) return expect(object).toEqual(made);
});

test("an apply and a removed status get the defaults, and repeating them changes nothing", async () => {
  const apply = {
    method: "PATCH",
    headers: { "content-type": "application/apply-patch+yaml" },
    body: door("b", { spec: { height: 1 } }),
  };
  const { json } = await ask(`${v1}/b?fieldManager=test`, apply);
  expect(json).toMatchObject(defaults);
  expect((await ask(`${v1}/b?fieldManager=test`, apply)).json).toEqual(json);
  expect((await ask(`${v1}/b/status`, mergePatch({ status: null }))).json).toEqual(json);
});

test("an object that another face wrote is read with the defaults", async () => {
  const ref = { group: "example.org", kind: "Door", name: "c" };
  await face.context.objects.write({ writes: [{ type: "put", ref, value: door("c") }] });
  expect((await ask(`${v1}/c`)).json).toMatchObject(defaults);
});

test("a write gets the defaults of its version, a read those of the stored one, pruned to the served one", async () => {
  expect((await created(ask, v2, door("d", { apiVersion: "example.org/v2" })))["spec"]).toEqual({
    width: 80,
    height: 200,
  });
  await created(ask, v1, door("e", { spec: { old: "x" } }));
  expect((await ask(`${v2}/e`)).json["spec"]).toEqual({ width: 80 });
});

test("an embedded resource needs a type and valid metadata, whose unknown fields are pruned", async () => {
  const refused = await ask(v1, {
    method: "POST",
    body: door("f", { template: { kind: "Pod", metadata: { name: ".." } } }),
  });
  expect(refused.json).toMatchObject({
    details: { causes: [{ field: "template.apiVersion" }, { field: "template.metadata.name" }] },
  });
  const template = { apiVersion: "v1", kind: "Pod", metadata: { labels: { a: "b" }, colour: "red" } };
  const made = await created(ask, v1, door("f", { template }));
  expect(made["template"]).toEqual({ ...template, metadata: { labels: { a: "b" } } });
});

test("an update without changes moves an object to the storage version", async () => {
  const ref = { group: "example.org", kind: "Door", name: "g" };
  const value = { ...(await created(ask, v1, door("g"))), apiVersion: "example.org/v2" } as unknown as ObjectValue;
  await face.context.objects.write({ writes: [{ type: "put", ref, value }] });
  await ask(`${v1}/g`, { method: "PUT", body: (await ask(`${v1}/g`)).json });
  expect((await face.context.objects.get(ref))?.value["apiVersion"]).toBe("example.org/v1");
});

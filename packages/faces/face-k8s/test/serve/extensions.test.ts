import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import type { TLSSocket } from "node:tls";
import { afterAll, expect, test } from "vitest";
import { type Json, listAt, mapAt } from "../../src/api/object.ts";
import { adminClient, clientOf, created, eventually, mergePatch, watch } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";

const face = await startTestFace();
const ask = await adminClient(face);
const ca = await face.access.certificateAuthority();
const { certificate: cert, privateKey: key } = await face.access.serverCertificate(["backend.default.svc"]);

/** Version v1 has `spec.size`, which v2 calls `spec.width`. */
function convert(review: unknown) {
  const { uid, desiredAPIVersion: apiVersion } = mapAt(review, "request");
  const convertedObjects = listAt(review, "request", "objects").map((object) => {
    const { size, width } = mapAt(object, "spec");
    return { ...(object as Json), apiVersion, spec: { size: width, width: size } };
  });
  return { response: { uid, result: { status: "Success" }, convertedObjects } };
}

const backend = createServer({ cert, key, ca, requestCert: true, rejectUnauthorized: false }, (request, response) => {
  const reply = (body: unknown) => response.end(JSON.stringify(body));
  if (request.url === "/convert?timeout=30s") void json(request).then(convert).then(reply);
  else if (request.url === "/apis/remote.example/v1")
    reply({ resources: [{ name: "things", kind: "Thing", verbs: ["list"] }] });
  else reply({ headers: request.headers, client: (request.socket as TLSSocket).getPeerCertificate().subject.CN });
});
await once(backend.listen(0, "127.0.0.1"), "listening");
const service = { namespace: "default", name: "backend", port: (backend.address() as AddressInfo).port };
await created(ask, "/api/v1/namespaces/default/services", {
  metadata: { name: "backend" },
  spec: { type: "ExternalName", externalName: "127.0.0.1" },
});
afterAll(async () => {
  backend.close();
  await face[Symbol.asyncDispose]();
});

async function register(group: string, caBundle: string) {
  const path = "/apis/apiregistration.k8s.io/v1/apiservices";
  await created(ask, path, {
    metadata: { name: `v1.${group}` },
    spec: { group, version: "v1", service, caBundle, groupPriorityMinimum: 1, versionPriority: 1 },
  });
  return `${path}/v1.${group}`;
}

test("an APIService is discovered, and gets authorized requests with the user's identity instead of the token", async () => {
  await eventually(ask, await register("remote.example", btoa(ca))).toHaveProperty(
    "status.conditions.0.reason",
    "Passed",
  );
  expect((await ask("/apis")).json["groups"]).toContainEqual(expect.objectContaining({ name: "remote.example" }));
  const document = "/openapi/v3/apis/remote.example/v1";
  expect((await ask("/openapi/v3")).json).toHaveProperty(
    ["paths", "apis/remote.example/v1", "serverRelativeURL"],
    document,
  );
  expect((await ask(document)).json).toHaveProperty("client", "system:front-proxy");
  const things = "/apis/remote.example/v1/things";
  const { json: seen } = await ask(things, { headers: { "x-remote-user": "other", "x-remote-extra-scope": "all" } });
  expect(seen).toMatchObject({ client: "system:front-proxy", headers: { "x-remote-user": "admin" } });
  expect(seen["headers"]).not.toHaveProperty("authorization");
  expect(seen["headers"]).not.toHaveProperty("x-remote-extra-scope");
  expect((await (await clientOf(face, { name: "bob", groups: [] }))(things)).status).toBe(403);
});

test("an APIService with an untrusted certificate is unavailable", async () => {
  await eventually(ask, await register("untrusted.example", "")).toHaveProperty("status.conditions.0.status", "False");
  expect((await ask("/apis/untrusted.example/v1/things")).status).toBe(503);
});

test("a conversion webhook converts writes, reads, lists and watch events", async () => {
  const version = (name: string, field: string) => ({
    name,
    served: true,
    storage: name === "v1",
    schema: {
      openAPIV3Schema: {
        type: "object",
        properties: { spec: { type: "object", properties: { [field]: { type: "integer" } } } },
      },
    },
  });
  const webhook = {
    conversionReviewVersions: ["v1"],
    clientConfig: { service: { ...service, path: "/convert" }, caBundle: btoa(ca) },
  };
  await created(ask, "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
    metadata: { name: "boxes.example.com" },
    spec: {
      group: "example.com",
      scope: "Cluster",
      names: { plural: "boxes", kind: "Tea-box" },
      versions: [version("v1", "size"), version("v2", "width")],
      conversion: { strategy: "Webhook", webhook },
    },
  });
  const boxes = "/apis/example.com/v2/boxes";
  await eventually(ask, boxes).toHaveProperty("items");
  const { metadata } = await created(ask, boxes, {
    apiVersion: "example.com/v2",
    kind: "Tea-box",
    metadata: { name: "a" },
    spec: { width: 1 },
  });
  await ask(`${boxes}/a`, mergePatch({ spec: { width: 2 } }));
  expect((await face.context.objects.get({ group: "example.com", kind: "Tea-box", name: "a" }))?.value["spec"]).toEqual(
    {
      size: 2,
    },
  );
  expect((await ask(boxes)).json).toHaveProperty("items.0.spec", { width: 2 });
  const events = watch(face, `${boxes}?watch=1&resourceVersion=${metadata.resourceVersion}`);
  expect((await events.next()).value).toMatchObject({ type: "MODIFIED", object: { spec: { width: 2 } } });
  await events.return();
});

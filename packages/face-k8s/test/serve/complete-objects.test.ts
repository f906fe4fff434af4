import { refOf, valueOf } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { adminClient, mergePatch } from "../support/client.ts";
import { startTestFace, type TestFace } from "../support/test-face.ts";

/** Writes past the API, as controllers and `revoada apply` do. */
async function store({ context }: TestFace, object: any): Promise<void> {
  await context.objects.write({ expect: [], writes: [{ type: "put", ref: refOf(object), value: valueOf(object) }] });
}

test("a Node that an older agent registered is served with the fields that its schema requires", async () => {
  await using face = await startTestFace();
  const admin = await adminClient(face);
  await store(face, { apiVersion: "v1", kind: "Node", metadata: { name: "a" }, status: { nodeInfo: { bootID: "b" } } });
  const status = { nodeInfo: { bootID: "b", machineID: "", systemUUID: "", kubeProxyVersion: "" } };
  expect((await admin("/api/v1/nodes/a")).json).toMatchObject({ spec: {}, status });
  expect((await admin("/api/v1/nodes")).json).toMatchObject({ items: [{ status }] });
});

test("a required list that was left out is served empty", async () => {
  await using face = await startTestFace();
  const admin = await adminClient(face);
  await store(face, { apiVersion: "storage.k8s.io/v1", kind: "CSINode", metadata: { name: "a" } });
  expect((await admin("/apis/storage.k8s.io/v1/csinodes/a")).json["spec"]).toEqual({ drivers: [] });
});

test("an event without eventTime has one in events.k8s.io, and an edit there does not store it", async () => {
  await using face = await startTestFace();
  const admin = await adminClient(face);
  await store(face, {
    apiVersion: "v1",
    kind: "Event",
    metadata: { name: "a", namespace: "default" },
    involvedObject: { kind: "Pod", name: "a", namespace: "default" },
    firstTimestamp: "2020-01-02T03:04:05Z",
  });
  const label = mergePatch({ metadata: { labels: { seen: "yes" } } });
  expect((await admin("/apis/events.k8s.io/v1/namespaces/default/events/a", label)).json).toMatchObject({
    metadata: { labels: { seen: "yes" } },
    eventTime: "2020-01-02T03:04:05.000000Z",
  });
  expect((await admin("/api/v1/namespaces/default/events/a")).json).not.toHaveProperty("eventTime");
});

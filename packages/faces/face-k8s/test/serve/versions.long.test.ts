import { afterAll, beforeAll, expect, test } from "vitest";
import { builtinKinds } from "../../src/kinds.ts";
import { adminClient, type Client, mergePatch } from "../support/client.ts";
import { startTestFace, type TestFace } from "../support/test-face.ts";

let face: TestFace;
let ask: Client;

beforeAll(async () => {
  face = await startTestFace();
  ask = await adminClient(face);
});
afterAll(() => face[Symbol.asyncDispose]());

const events = "namespaces/default/events";
const autoscalers = "namespaces/default/horizontalpodautoscalers";

test("an events.k8s.io Event as client-go records it is accepted outside of the default namespace", async () => {
  const body = {
    metadata: { name: "e" },
    regarding: { kind: "Pod", name: "p", namespace: "kube-public" },
    eventTime: "2026-01-01T00:00:00.000000Z",
    reportingController: "example.org/operator",
    reportingInstance: "a",
    action: "Sync",
    reason: "Synced",
    type: "Normal",
  };
  expect((await ask("/apis/events.k8s.io/v1/namespaces/kube-public/events", { method: "POST", body })).status).toBe(
    201,
  );
});

test("an events.k8s.io Event is stored as a core Event", async () => {
  const regarding = { kind: "Pod", name: "p", namespace: "default" };
  const origin = {
    eventTime: "2030-01-01T00:00:00.000000Z",
    reportingController: "c",
    reportingInstance: "i",
    action: "A",
  };
  const event = {
    metadata: { name: "e" },
    ...origin,
    regarding,
    note: "text",
    reason: "R",
    type: "Normal",
    deprecatedCount: 2,
  };
  const created = await ask(`/apis/events.k8s.io/v1/${events}`, { method: "POST", body: event });
  expect(created.json).toMatchObject({ apiVersion: "events.k8s.io/v1", note: "text", regarding });
  const core = await ask(`/api/v1/${events}/e`);
  expect(core.json).toMatchObject({ apiVersion: "v1", message: "text", involvedObject: regarding, count: 2 });
  expect(core.json).not.toHaveProperty("note");
  const { value } = (await face.context.objects.get({ kind: "Event", namespace: "default", name: "e" })) ?? {};
  expect(value).toMatchObject({ apiVersion: "v1", message: "text" });
  const found = await ask(`/apis/events.k8s.io/v1/${events}?fieldSelector=regarding.name%3Dp`);
  expect(found.json).toMatchObject({ items: [{ note: "text" }] });
  const patch = (change: object) => ask(`/apis/events.k8s.io/v1/${events}/e`, mergePatch(change));
  expect((await patch({ note: "other" })).status).toBe(200);
  expect((await patch({ reason: "Other" })).status).toBe(422);
});

test("an autoscaler survives a round trip through v1", async () => {
  const memory = {
    type: "Resource",
    resource: { name: "memory", target: { type: "Utilization", averageUtilization: 70 } },
  };
  const cpu = { type: "Resource", resource: { name: "cpu", target: { type: "Utilization", averageUtilization: 50 } } };
  const scaleTargetRef = { apiVersion: "apps/v1", kind: "Deployment", name: "web" };
  const spec = { scaleTargetRef, minReplicas: 2, maxReplicas: 5, metrics: [memory, cpu] };
  await ask(`/apis/autoscaling/v2/${autoscalers}`, { method: "POST", body: { metadata: { name: "web" }, spec } });
  const first = await ask(`/apis/autoscaling/v1/${autoscalers}/web`);
  expect(first.json).toMatchObject({ apiVersion: "autoscaling/v1", spec: { targetCPUUtilizationPercentage: 50 } });
  expect(first.json["spec"]).not.toHaveProperty("metrics");
  await ask(`/apis/autoscaling/v1/${autoscalers}/web`, { method: "PUT", body: first.json });
  const second = await ask(`/apis/autoscaling/v2/${autoscalers}/web`);
  expect(second.json["spec"]).toEqual(spec);
  expect(second.json["metadata"]).not.toHaveProperty("annotations");
});

test("a v1 autoscaler defaults to 80% CPU", async () => {
  const spec = { scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "web" }, maxReplicas: 5 };
  await ask(`/apis/autoscaling/v1/${autoscalers}`, { method: "POST", body: { metadata: { name: "plain" }, spec } });
  const second = await ask(`/apis/autoscaling/v2/${autoscalers}/plain`);
  expect(second.json).toMatchObject({
    spec: { metrics: [{ resource: { name: "cpu", target: { averageUtilization: 80 } } }] },
  });
});

test("the templates of ReplicationControllers and PodTemplates get a pod's defaults", async () => {
  const template = { metadata: { labels: { app: "a" } }, spec: { containers: [{ name: "a", image: "a:1" }] } };
  const defaulted = { template: { spec: { containers: [{ imagePullPolicy: "IfNotPresent" }] } } };
  const create = (plural: string, fields: object) =>
    ask(`/api/v1/namespaces/default/${plural}`, { method: "POST", body: { metadata: { name: "a" }, ...fields } });
  expect((await create("replicationcontrollers", { spec: { template } })).json).toMatchObject({ spec: defaulted });
  expect((await create("podtemplates", { template })).json).toMatchObject(defaulted);
});

test.for(builtinKinds)(
  "an empty $version $kind causes no internal error",
  async ({ group, version, plural, isNamespaced }) => {
    const root = group === "" ? "/api" : `/apis/${group}`;
    const path = `${root}/${version}${isNamespaced ? "/namespaces/default" : ""}/${plural}?dryRun=All`;
    for (const spec of [undefined, { template: {} }])
      expect((await ask(path, { method: "POST", body: { metadata: { name: "empty" }, spec } })).status).toBeLessThan(
        500,
      );
  },
);

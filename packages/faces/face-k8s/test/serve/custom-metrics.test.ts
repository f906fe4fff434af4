import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { afterAll, expect, test } from "vitest";
import { MetricsAdapters } from "../../src/controllers/metrics-adapters.ts";
import { builtinKinds } from "../../src/kinds/builtin.ts";
import { adminClient, created, eventually } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";

const face = await startTestFace({ hasControllers: true });
const ask = await adminClient(face);
const ca = await face.access.certificateAuthority();
const { certificate: cert, privateKey: key } = await face.access.serverCertificate(["adapter.default.svc"]);

const custom = "/apis/custom.metrics.k8s.io/v1beta1/namespaces/default";
const external = "/apis/external.metrics.k8s.io/v1beta1/namespaces/default";
const values: Readonly<Record<string, readonly object[]>> = {
  [`${custom}/pods/*/rate?labelSelector=app%3Dweb`]: [{ describedObject: { name: "a" }, value: "1500m" }],
  [`${custom}/ingresses.networking.k8s.io/main/rate`]: [{ value: "2k" }],
  [`${custom}/metrics/rate`]: [{ value: "7" }],
  [`${external}/queue?labelSelector=name%3Djobs`]: [{ value: "10" }, { value: "20" }],
  [`${external}/broken`]: [{ value: "many" }],
};

// Only the cluster's client certificate passes the handshake.
const adapter = createServer({ cert, key, ca, requestCert: true }, ({ url = "" }, response) =>
  response.end(JSON.stringify({ items: values[url] ?? [] })),
);
await once(adapter.listen(0, "127.0.0.1"), "listening");
afterAll(async () => {
  adapter.close();
  await face[Symbol.asyncDispose]();
});

const service = { namespace: "default", name: "adapter", port: (adapter.address() as AddressInfo).port };
await created(ask, "/api/v1/namespaces/default/services", {
  metadata: { name: "adapter" },
  spec: { type: "ExternalName", externalName: "127.0.0.1" },
});
for (const group of ["custom.metrics.k8s.io", "external.metrics.k8s.io"])
  await created(ask, "/apis/apiregistration.k8s.io/v1/apiservices", {
    metadata: { name: `v1beta1.${group}` },
    spec: { group, version: "v1beta1", service, caBundle: btoa(ca), groupPriorityMinimum: 1, versionPriority: 1 },
  });

const target = { type: "AverageValue", averageValue: "10" } as const;
const source = (name: string) => ({ metric: { name }, target });
const about = (kind: string) => ({
  type: "Object",
  object: { ...source("rate"), describedObject: { kind, name: "main" } },
});
const problem = (text: string) => ({ problem: expect.stringContaining(text) });
const adapters = new MetricsAdapters(face.context, async ({ kind }) => builtinKinds.find((one) => one.kind === kind));

test.each([
  ["the pods' values", { type: "Pods", pods: source("rate") }, { byPod: new Map([["a", 1.5]]) }],
  ["an object's value", about("Ingress"), { value: 2000 }],
  ["the value of the autoscaler's own namespace", about("Namespace"), { value: 7 }],
  ["a problem for an unknown kind", about("Teapot"), problem('"Teapot" is not known')],
  ["a problem for a value that is no quantity", { type: "External", external: source("broken") }, problem('"many"')],
  [
    "a problem for a name that leaves the path",
    { type: "External", external: source("..") },
    problem("not a valid name"),
  ],
])("an adapter gives %s", async (_title, metric, expected) => {
  expect(await adapters.read(metric, "default", "app=web")).toEqual(expected);
});

async function autoscaled(name: string, metric: object): Promise<string> {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name: "a", image: "a" }] } };
  await created(ask, "/apis/apps/v1/namespaces/default/deployments", {
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template },
  });
  const path = "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers";
  const scaleTargetRef = { apiVersion: "apps/v1", kind: "Deployment", name };
  const metrics = [{ type: "External", external: { metric, target } }];
  await created(ask, path, { metadata: { name }, spec: { scaleTargetRef, maxReplicas: 5, metrics } });
  return `${path}/${name}`;
}

test("an autoscaler scales by the sum of an external metric's series", async () => {
  const path = await autoscaled("worker", { name: "queue", selector: { matchLabels: { name: "jobs" } } });
  await eventually(ask, path).toMatchObject({
    status: { desiredReplicas: 3, currentMetrics: [{ external: { current: { averageValue: "30" } } }] },
  });
  expect((await ask("/apis/apps/v1/namespaces/default/deployments/worker")).json).toHaveProperty("spec.replicas", 3);
});

test("an autoscaler whose metric has no values keeps the size and says why", async () => {
  await eventually(ask, await autoscaled("idle", { name: "absent" })).toMatchObject({
    status: { desiredReplicas: 1, conditions: [{}, { reason: "FailedGetExternalMetric" }, {}] },
  });
});

test("an autoscaler whose target has a malformed selector says so in its status", async () => {
  const scale = { specReplicasPath: ".spec.size", statusReplicasPath: ".status.size", labelSelectorPath: ".spec.pods" };
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  const versions = [{ name: "v1", served: true, storage: true, schema, subresources: { scale } }];
  await created(ask, "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
    metadata: { name: "herds.example.org" },
    spec: { group: "example.org", scope: "Namespaced", names: { kind: "Herd", plural: "herds" }, versions },
  });
  const herds = "/apis/example.org/v1/namespaces/default/herds";
  await eventually(ask, herds).toMatchObject({ items: [] });
  const type = { apiVersion: "example.org/v1", kind: "Herd" };
  const metadata = { name: "goats" };
  await created(ask, herds, { ...type, metadata, spec: { size: 2, pods: "app in (" } });
  const path = "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers";
  await created(ask, path, { metadata, spec: { scaleTargetRef: { ...type, ...metadata }, maxReplicas: 5 } });
  await eventually(ask, `${path}/goats`).toMatchObject({
    status: { desiredReplicas: 2, conditions: [{ type: "ScalingActive", reason: "InvalidSelector" }] },
  });
});

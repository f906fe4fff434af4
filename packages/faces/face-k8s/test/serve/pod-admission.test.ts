import type { ClusterNode } from "@revoada/fabric";
import { afterAll, expect, test } from "vitest";
import { apiEndpoints } from "../../src/controllers/api-endpoints.ts";
import { adminClient, created, eventually, mergePatch } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";
import { textAt } from "../../src/api/object.ts";

const face = await startTestFace({ hasControllers: true });
const ask = await adminClient(face);
afterAll(() => face[Symbol.asyncDispose]());
const admission = "/apis/admissionregistration.k8s.io/v1";

async function namespace(name: string, labels = {}) {
  await created(ask, "/api/v1/namespaces", { metadata: { name, labels } });
  return `/api/v1/namespaces/${name}`;
}

const pod = (name: string, container = {}, spec = {}) => ({
  metadata: { name },
  spec: { containers: [{ name: "main", image: "app", ...container }], ...spec },
});
const refusal = async (path: string, body: object) => (await ask(path, { method: "POST", body })).json["message"];

function deploy(scope: string, replicas: number) {
  const labels = { app: "web" };
  const spec = { replicas, selector: { matchLabels: labels }, template: { ...pod(""), metadata: { labels } } };
  return created(ask, `/apis/apps/v1/namespaces/${scope}/deployments`, { metadata: { name: "web" }, spec });
}

async function podPolicy(type: string, name: string, spec: object, binding = {}) {
  const matchConstraints = {
    namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": name } },
    resourceRules: [{ operations: ["CREATE"], apiGroups: [""], apiVersions: ["v1"], resources: ["pods"] }],
  };
  await created(ask, `${admission}/${type}admissionpolicies`, {
    metadata: { name },
    spec: { matchConstraints, ...spec },
  });
  await created(ask, `${admission}/${type}admissionpolicybindings`, {
    metadata: { name },
    spec: { policyName: name, ...binding },
  });
}

test("a container with an image gets the token volume unless the pod opts out", async () => {
  const pods = `${await namespace("tokens")}/pods`;
  expect(await created(ask, pods, pod("a"))).toHaveProperty(
    "spec.containers.0.volumeMounts.0.mountPath",
    "/var/run/secrets/kubernetes.io/serviceaccount",
  );
  expect(await created(ask, pods, pod("b", {}, { automountServiceAccountToken: false }))).not.toHaveProperty(
    "spec.volumes",
  );
});

test("the Service kubernetes lists live API servers that are not on loopback", async () => {
  expect((await ask("/api/v1/namespaces/default/services/kubernetes")).json).toHaveProperty(
    "spec.clusterIP",
    "10.96.0.1",
  );
  const node = (host: string, isAlive = true) =>
    ({ isAlive, facts: new Map([["face.kubernetes", `https://${host}:6443`]]) }) as unknown as ClusterNode;
  const [, slice] = apiEndpoints([node("192.0.2.1"), node("127.0.0.1"), node("192.0.2.3", false)]);
  expect(slice).toMatchObject({ endpoints: [{ addresses: ["192.0.2.1"] }], ports: [{ port: 6443 }] });
});

test("a LimitRange fills in defaults and refuses a container above its maximum", async () => {
  const scope = await namespace("limits");
  const limits = [{ type: "Container", max: { memory: "1Gi" }, defaultRequest: { memory: "64Mi" } }];
  await created(ask, `${scope}/limitranges`, { metadata: { name: "r" }, spec: { limits } });
  expect(await created(ask, `${scope}/pods`, pod("a"))).toHaveProperty("spec.containers.0.resources", {
    limits: { memory: "1Gi" },
    requests: { memory: "64Mi" },
  });
  expect(await refusal(`${scope}/pods`, pod("b", { resources: { limits: { memory: "2Gi" } } }))).toBe(
    'pods "b" is forbidden: maximum memory usage per Container is 1Gi, but limit is 2Gi',
  );
});

test("concurrent creations cannot exceed a quota, and deletions release it", async () => {
  const scope = await namespace("quota");
  await created(ask, `${scope}/resourcequotas`, { metadata: { name: "q" }, spec: { hard: { "requests.cpu": "1" } } });
  const small = { resources: { requests: { cpu: "300m" } } };
  const results = await Promise.all(
    Array.from({ length: 10 }, (_, index) => refusal(`${scope}/pods`, pod(`p${index}`, small))),
  );
  expect(results.filter((message) => message === undefined)).toHaveLength(3);
  expect(results.find(Boolean)).toContain(
    "exceeded quota: q, requested: requests.cpu=300m, used: requests.cpu=900m, limited: requests.cpu=1",
  );
  expect(await refusal(`${scope}/pods`, pod("bare"))).toContain("failed quota: q: must specify requests.cpu for: main");
  await ask(`${scope}/pods`, { method: "DELETE" });
  await eventually(ask, `${scope}/resourcequotas/q`).toMatchObject({ status: { used: { "requests.cpu": "0" } } });
});

test("a quota counts the objects that exist already", async () => {
  const scope = await namespace("counts");
  for (const name of ["a", "b", "c"]) await created(ask, `${scope}/secrets`, { metadata: { name } });
  const hard = { secrets: "3", "count/secrets": "9", "count/jobs.batch": "1" };
  await created(ask, `${scope}/resourcequotas`, { metadata: { name: "q" }, spec: { hard } });
  const used = { secrets: "3", "count/secrets": "3", "count/jobs.batch": "0" };
  await eventually(ask, `${scope}/resourcequotas/q`).toMatchObject({ status: { used } });
  expect(await refusal(`${scope}/secrets`, { metadata: { name: "d" } })).toContain("exceeded quota: q");
});

test("a Deployment stops at the quota and continues when it is raised", async () => {
  const scope = await namespace("replicas");
  await created(ask, `${scope}/resourcequotas`, { metadata: { name: "q" }, spec: { hard: { pods: "2" } } });
  await deploy("replicas", 4);
  await eventually(ask, `${scope}/pods`).toHaveProperty("items.length", 2);
  await ask(`${scope}/resourcequotas/q`, mergePatch({ spec: { hard: { pods: "3" } } }));
  await eventually(ask, `${scope}/pods`).toHaveProperty("items.length", 3);
});

test("the baseline Pod Security level refuses privileged containers and host processes", async () => {
  const pods = `${await namespace("secure", { "pod-security.kubernetes.io/enforce": "baseline" })}/pods`;
  await created(ask, pods, pod("plain"));
  expect(await refusal(pods, pod("a", { securityContext: { privileged: true } }))).toContain(
    'violates PodSecurity "baseline:latest": privileged',
  );
  expect(await refusal(pods, pod("b", { image: undefined, command: ["id"] }))).toContain("host processes");
  const named = pod("c", { command: ["id"] });
  expect(await refusal(pods, { ...named, spec: { ...named.spec, runtimeClassName: "process" } })).toContain(
    "host processes",
  );
});

test("a mutating policy injects a sidecar into the pods of a Deployment", async () => {
  const scope = await namespace("mesh");
  const sidecar = `Object{spec: Object.spec{initContainers: [Object.spec.initContainers{name: "proxy", image: true ? "proxy:1" : "Object{a: 1}"}]}}`;
  const label = `[JSONPatch{op: "add", path: "/metadata/labels/" + jsonpatch.escapeKey("example.com/mesh"), value: "on"}]`;
  const mutations = [
    { patchType: "ApplyConfiguration", applyConfiguration: { expression: sidecar } },
    { patchType: "JSONPatch", jsonPatch: { expression: label } },
  ];
  await podPolicy("mutating", "mesh", { mutations, reinvocationPolicy: "Never" });
  await deploy("mesh", 1);
  await eventually(ask, `${scope}/pods`).toMatchObject({
    items: [{ metadata: { labels: { "example.com/mesh": "on" } }, spec: { initContainers: [{ image: "proxy:1" }] } }],
  });
  expect((await ask(`${scope}/pods`)).json).not.toHaveProperty("items.0.spec.schedulingGates");
});

test("an applied pod that a policy denies stays gated, and users cannot remove the gate", async () => {
  const scope = await namespace("denied");
  await podPolicy(
    "validating",
    "denied",
    { validations: [{ expression: "false", message: "no pods here" }] },
    { validationActions: ["Deny"] },
  );
  const ref = { kind: "Pod", namespace: "denied", name: "applied" };
  const value = { apiVersion: "v1", kind: "Pod", ...pod("applied") };
  await face.context.objects.write({ expect: [], writes: [{ type: "put", ref, value }] });
  await eventually(ask, `${scope}/events?fieldSelector=reason=FailedCreate`).toHaveProperty(
    "items.0.message",
    expect.stringContaining("no pods here"),
  );
  const name = textAt((await ask(`${scope}/pods`)).json, "items", 0, "metadata", "name");
  expect((await ask(`${scope}/pods/${name}`, mergePatch({ spec: { schedulingGates: null } }))).status).toBe(403);
});

test("an autoscaler raises its target to the minimum and reports missing metrics", async () => {
  await namespace("scaled");
  await deploy("scaled", 1);
  const path = "/apis/autoscaling/v2/namespaces/scaled/horizontalpodautoscalers";
  const scaleTargetRef = { apiVersion: "apps/v1", kind: "Deployment", name: "web" };
  await created(ask, path, { metadata: { name: "web" }, spec: { scaleTargetRef, minReplicas: 2, maxReplicas: 4 } });
  await eventually(ask, "/api/v1/namespaces/scaled/pods").toHaveProperty("items.length", 2);
  await eventually(ask, `${path}/web`).toHaveProperty("status.conditions.1.reason", "FailedGetResourceMetric");
});

test("a quota requires the requests of a controller's pod only after policies have run", async () => {
  const scope = await namespace("sized");
  const expression = `[JSONPatch{op: "add", path: "/spec/containers/0/resources", value: {"requests": {"cpu": "1"}}}]`;
  const mutations = [{ patchType: "JSONPatch", jsonPatch: { expression } }];
  await podPolicy("mutating", "sized", { mutations, reinvocationPolicy: "Never" });
  const unsized = await namespace("unsized");
  for (const path of [scope, unsized])
    await created(ask, `${path}/resourcequotas`, { metadata: { name: "q" }, spec: { hard: { cpu: "4" } } });
  await Promise.all([deploy("sized", 2), deploy("unsized", 1)]);
  await eventually(ask, `${scope}/resourcequotas/q`).toMatchObject({ status: { used: { cpu: "2" } } });
  await eventually(ask, `${unsized}/events?fieldSelector=reason=FailedCreate`).toMatchObject({
    items: [{ message: expect.stringContaining("must specify cpu") }],
  });
});

test("a Pod Security version leaves out later checks", async () => {
  const label = "pod-security.kubernetes.io/enforce";
  const pods = `${await namespace("pinned", { [label]: "baseline", [`${label}-version`]: "v1.33" })}/pods`;
  await created(ask, pods, pod("a", { livenessProbe: { tcpSocket: { host: "127.0.0.1", port: 80 } } }));
  expect(await refusal(pods, pod("b", {}, { hostPID: true }))).toContain('"baseline:v1.33": host namespaces');
});

test("raising the Pod Security level warns about existing pods", async () => {
  const scope = await namespace("raised");
  await created(ask, `${scope}/pods`, pod("debug", {}, { hostPID: true }));
  const labels = { "pod-security.kubernetes.io/enforce": "baseline" };
  const { headers } = await ask(`${scope}?dryRun=All`, mergePatch({ metadata: { labels } }));
  expect(headers["warning"]).toMatch(/debug: .*host namespaces/);
});

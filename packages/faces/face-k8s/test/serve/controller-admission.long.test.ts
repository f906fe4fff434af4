import { admissionGate } from "@revoada/workload/internal/controller";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { adminClient, created, eventually, mergePatch } from "../support/client.ts";
import { startControllers } from "../support/test-controllers.ts";
import { startTestFace } from "../support/test-face.ts";

const face = await startTestFace({ hasControllers: true });
const ask = await adminClient(face);
afterAll(() => face[Symbol.asyncDispose]());

const admission = "/apis/admissionregistration.k8s.io/v1";
const account = (name: string) => `system:serviceaccount:kube-system:${name}`;
const containing = (item: object) => expect.arrayContaining([expect.objectContaining(item)]);
const saying = (text: string) => expect.stringContaining(text);
const claimSpec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };

const rule = (operation: string, resource: string) => ({
  operations: [operation],
  apiGroups: ["*"],
  apiVersions: ["*"],
  resources: [resource],
});
const only = (name: string) => ({ matchLabels: { "kubernetes.io/metadata.name": name } });

/** Creates a namespace, and returns the path of a resource in it. */
async function namespace(name: string) {
  await created(ask, "/api/v1/namespaces", { metadata: { name } });
  return (resource: string, group = "") => `${group ? `/apis/${group}` : "/api/v1"}/namespaces/${name}/${resource}`;
}

async function policy(type: string, name: string, matched: object, spec: object, binding = {}, client = ask) {
  const matchConstraints = { namespaceSelector: only(name), resourceRules: [matched] };
  const metadata = { name };
  await created(client, `${admission}/${type}admissionpolicies`, { metadata, spec: { matchConstraints, ...spec } });
  await created(client, `${admission}/${type}admissionpolicybindings`, {
    metadata,
    spec: { policyName: name, ...binding },
  });
}

/** Denies what service accounts do in the namespace `name`, and names the account. */
function deny(name: string, matched: object) {
  const expression = "!request.userInfo.username.startsWith('system:')";
  const validations = [{ expression, messageExpression: "'not by ' + request.userInfo.username" }];
  return policy("validating", name, matched, { validations }, { validationActions: ["Deny"] });
}

function addLabel(name: string, matched: object, client = ask) {
  const expression = `Object{metadata: Object.metadata{labels: {"seen": "yes"}}}`;
  const mutations = [{ patchType: "ApplyConfiguration", applyConfiguration: { expression } }];
  return policy("mutating", name, matched, { mutations, reinvocationPolicy: "Never" }, {}, client);
}

const allow = (name: string) => ask(`${admission}/validatingadmissionpolicybindings/${name}`, { method: "DELETE" });

function workload(name: string, spec = {}) {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name: "main", image: "app" }] } };
  return { metadata: { name }, spec: { selector: { matchLabels: labels }, template, ...spec } };
}

test("a protected claim outlasts its namespace, which says why, until the policy ends", async () => {
  const path = await namespace("ending");
  await created(ask, path("persistentvolumeclaims"), { metadata: { name: "data" }, spec: claimSpec });
  await created(ask, path("secrets"), { metadata: { name: "other" } });
  await deny("ending", rule("DELETE", "persistentvolumeclaims"));
  await ask("/api/v1/namespaces/ending", { method: "DELETE" });
  const message = saying(`not by ${account("namespace-controller")}`);
  await eventually(ask, "/api/v1/namespaces/ending").toMatchObject({
    status: { conditions: containing({ type: "NamespaceDeletionContentFailure", status: "True", message }) },
  });
  expect((await ask(path("persistentvolumeclaims/data"))).json).not.toHaveProperty("metadata.deletionTimestamp");
  expect((await ask(path("secrets/other"))).status).toBe(404);
  await allow("ending");
  await eventually(ask, "/api/v1/namespaces/ending").toMatchObject({ code: 404 });
});

test("a protected custom resource with an irregular plural outlasts its owner", async () => {
  const path = await namespace("owned");
  const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
  const versions = [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema: { type: "object" } } }];
  const spec = { group: "example.com", scope: "Namespaced", names: { kind: "Mouse", plural: "mice" }, versions };
  await created(ask, definitions, { metadata: { name: "mice.example.com" }, spec });
  const mice = path("mice", "example.com/v1");
  await eventually(ask, mice).toHaveProperty("items");
  const { uid } = (await created(ask, path("configmaps"), { metadata: { name: "owner" } })).metadata;
  const ownerReferences = [{ apiVersion: "v1", kind: "ConfigMap", name: "owner", uid }];
  await created(ask, mice, { apiVersion: "example.com/v1", kind: "Mouse", metadata: { name: "m", ownerReferences } });
  await deny("owned", rule("DELETE", "mice"));
  await ask(path("configmaps/owner"), { method: "DELETE" });
  await eventually(ask, path("events")).toMatchObject({
    items: [{ reason: "FailedDelete", message: saying(account("generic-garbage-collector")) }],
  });
  expect((await ask(`${mice}/m`)).status).toBe(200);
  await allow("owned");
  await eventually(ask, `${mice}/m`).toMatchObject({ code: 404 });
});

test("a denied pod does not exist, and its Deployment has the condition ReplicaFailure", async () => {
  const path = await namespace("no-pods");
  await deny("no-pods", rule("CREATE", "pods"));
  await created(ask, path("deployments", "apps/v1"), workload("web"));
  const message = saying(account("replicaset-controller"));
  await eventually(ask, path("deployments/web", "apps/v1")).toMatchObject({
    status: { conditions: containing({ type: "ReplicaFailure", reason: "FailedCreate", message }) },
  });
  expect((await ask(path("pods"))).json["items"]).toEqual([]);
});

test("a denied ReplicaSet shows as ReplicaSetCreateError", async () => {
  const path = await namespace("no-sets");
  await deny("no-sets", rule("CREATE", "replicasets"));
  await created(ask, path("deployments", "apps/v1"), workload("web"));
  const failure = { reason: "ReplicaSetCreateError", message: saying(account("deployment-controller")) };
  await eventually(ask, path("events")).toMatchObject({ items: [failure] });
  expect((await ask(path("deployments/web", "apps/v1"))).json).toMatchObject({ status: { conditions: [failure] } });
  await allow("no-sets");
  await eventually(ask, path("pods")).toHaveProperty("items.length", 1);
});

test("the claims and revisions of a StatefulSet are mutated like its pods", async () => {
  const path = await namespace("labelled");
  await addLabel("labelled", rule("CREATE", "*"));
  const volumeClaimTemplates = [{ metadata: { name: "data" }, spec: claimSpec }];
  await created(ask, path("statefulsets", "apps/v1"), workload("db", { volumeClaimTemplates }));
  for (const list of [path("pods"), path("persistentvolumeclaims"), path("controllerrevisions", "apps/v1")])
    await eventually(ask, list).toMatchObject({ items: [{ metadata: { labels: { seen: "yes" } } }] });
});

test("a controller does not fight a mutation that undoes its update", async () => {
  const path = await namespace("steady");
  await addLabel("steady", { ...rule("CREATE", "endpoints"), operations: ["CREATE", "UPDATE"] });
  const service = { metadata: { name: "web" }, spec: { selector: { app: "web" }, ports: [{ port: 80 }] } };
  await created(ask, path("services"), service);
  await eventually(ask, path("endpoints/web")).toHaveProperty("metadata.labels.seen", "yes");
  await ask(path("services/web"), mergePatch({ metadata: { labels: { tier: "front" } } }));
  await eventually(ask, path("endpoints/web")).toHaveProperty("metadata.labels.tier", "front");
  const before = (await ask(path("endpoints/web"))).json;
  await ask(path("services/web"), mergePatch({ metadata: { annotations: { note: "again" } } }));
  await created(ask, path("services"), { ...service, metadata: { name: "later" } });
  await eventually(ask, path("endpoints/later")).toHaveProperty("metadata.labels.seen", "yes");
  expect((await ask(path("endpoints/web"))).json).toEqual(before);
});

test("a webhook that is down refuses pods by its failurePolicy, but never its own", async () => {
  const path = await namespace("down");
  await created(ask, path("services"), {
    metadata: { name: "hook" },
    spec: { selector: { app: "hook" }, ports: [{ port: 443 }] },
  });
  const hook = (app: string, failurePolicy: string) => ({
    name: `${app}.example.com`,
    sideEffects: "None",
    admissionReviewVersions: ["v1"],
    rules: [rule("CREATE", "pods")],
    clientConfig: { service: { namespace: "down", name: "hook" } },
    objectSelector: { matchExpressions: [{ key: "app", operator: "In", values: [app, "hook"] }] },
    namespaceSelector: only("down"),
    failurePolicy,
  });
  const webhooks = [hook("strict", "Fail"), hook("lenient", "Ignore")];
  await created(ask, `${admission}/mutatingwebhookconfigurations`, { metadata: { name: "down" }, webhooks });
  for (const name of ["strict", "lenient", "hook"]) await created(ask, path("deployments", "apps/v1"), workload(name));
  await eventually(ask, path("events?fieldSelector=reason=FailedCreate")).toMatchObject({
    items: [{ message: saying('failed calling webhook "strict.example.com"') }],
  });
  await eventually(ask, path("pods")).toMatchObject({
    items: ["hook", "lenient"].map((app) => ({ metadata: { labels: { app } } })),
  });
});

test("a webhook that is down and matches every write does not refuse the event that names it", async () => {
  const path = await namespace("silenced");
  const webhook = {
    name: "all.example.com",
    sideEffects: "None",
    admissionReviewVersions: ["v1"],
    rules: [rule("*", "*/*")],
    clientConfig: { service: { namespace: "silenced", name: "absent" } },
    namespaceSelector: only("silenced"),
    matchConditions: [{ name: "controllers", expression: "request.userInfo.username.startsWith('system:')" }],
  };
  await created(ask, `${admission}/validatingwebhookconfigurations`, {
    metadata: { name: "all" },
    webhooks: [webhook],
  });
  // It also matches all that has no namespace.
  onTestFinished(async () => {
    await ask(`${admission}/validatingwebhookconfigurations/all`, { method: "DELETE" });
  });
  await created(ask, path("replicasets", "apps/v1"), workload("web"));
  await eventually(ask, path("events?fieldSelector=involvedObject.name=web")).toMatchObject({
    items: containing({ type: "Warning", message: saying('failed calling webhook "all.example.com"') }),
  });
  expect((await ask(path("pods"))).json).toHaveProperty("items", []);
});

test("an autoscaler that may not scale reports FailedUpdateScale", async () => {
  const path = await namespace("fixed");
  await deny("fixed", rule("UPDATE", "deployments/scale"));
  await created(ask, path("deployments", "apps/v1"), workload("web"));
  const scaleTargetRef = { apiVersion: "apps/v1", kind: "Deployment", name: "web" };
  const autoscalers = path("horizontalpodautoscalers", "autoscaling/v2");
  await created(ask, autoscalers, {
    metadata: { name: "web" },
    spec: { scaleTargetRef, minReplicas: 2, maxReplicas: 4 },
  });
  await eventually(ask, `${autoscalers}/web`).toMatchObject({
    status: { conditions: [{ reason: "FailedUpdateScale", message: saying(account("horizontal-pod-autoscaler")) }] },
  });
  expect((await ask(path("deployments/web", "apps/v1"))).json).toHaveProperty("spec.replicas", 1);
});

test("a local volume that may not be deleted fails instead of being released to its node", async () => {
  await deny("volumes", rule("DELETE", "persistentvolumes"));
  const node = { key: "kubernetes.io/hostname", operator: "In", values: ["gone"] };
  await created(ask, "/api/v1/persistentvolumes", {
    metadata: { name: "kept", annotations: { "pv.kubernetes.io/provisioned-by": "revoada.dev/local-path" } },
    spec: {
      accessModes: ["ReadWriteOnce"],
      capacity: { storage: "1Gi" },
      local: { path: "/data" },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [node] }] } },
      persistentVolumeReclaimPolicy: "Delete",
      claimRef: { namespace: "default", name: "deleted", uid: "1" },
    },
  });
  await eventually(ask, "/api/v1/persistentvolumes/kept").toMatchObject({
    status: { phase: "Failed", message: saying(account("persistent-volume-binder")) },
  });
  await allow("volumes");
  await eventually(ask, "/api/v1/persistentvolumes/kept").toMatchObject({ code: 404 });
});

test("without an API server, the pods of a Deployment and of another face are still mutated and admitted", async () => {
  const gone = await startTestFace();
  await addLabel("default", rule("CREATE", "pods"), await adminClient(gone));
  await gone[Symbol.asyncDispose]();
  const stop = new AbortController();
  await using _ = await startControllers(gone.catalog, { ...gone.context, signal: stop.signal });
  onTestFinished(() => stop.abort());
  const { objects } = gone.context;
  const { spec } = workload("web");
  const metadata = { uid: "1", annotations: { "revoada.dev/worker": "nomad" } };
  const task = {
    apiVersion: "v1",
    metadata,
    spec: { ...spec.template.spec, schedulingGates: [{ name: admissionGate }] },
  };
  await objects.write({
    writes: [
      { type: "put", ref: { group: "apps", kind: "Deployment", namespace: "default", name: "web" }, value: { spec } },
      { type: "put", ref: { kind: "Pod", namespace: "default", name: "task" }, value: task },
    ],
  });
  const pods = async () => (await objects.list({ kind: "Pod" })).items.map(({ value }) => value);
  const admitted = { metadata: { labels: { seen: "yes" } } };
  await expect.poll(pods).toMatchObject([admitted, admitted]);
  expect(JSON.stringify(await pods())).not.toContain(admissionGate);
});

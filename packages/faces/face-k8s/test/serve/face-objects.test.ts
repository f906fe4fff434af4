import { admissionGate, refusalAnnotation } from "@revoada/workload/internal/controller";
import { refOf, valueOf } from "@revoada/workload/internal/objects";
import { pendingPod } from "@revoada/workload/objects";
import { afterAll, expect, test, vi } from "vitest";
import { adminClient, type Call, clientOf, created, eventually, mergePatch } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";

const face = await startTestFace({ hasControllers: true });
afterAll(() => face[Symbol.asyncDispose]());
const admin = await adminClient(face);
/** May do anything in the namespace `default`. */
const anna = await clientOf(face, { name: "anna", groups: [] });
/** May do anything in every namespace, without being in `system:masters`. */
const olga = await clientOf(face, { name: "olga", groups: [] });
const core = "/api/v1/namespaces/default";
const rbac = "/apis/rbac.authorization.k8s.io/v1";
const admission = "/apis/admissionregistration.k8s.io/v1";
const worker = { "revoada.dev/worker": "supervisor" };
const unit = { apiVersion: "systemd.revoada.dev/v1", kind: "Unit", name: "web.service", uid: "u", controller: true };
const post = (body: object): Call => ({ method: "POST", body });

const pod = (metadata: object, spec = {}): any => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "own", namespace: "default", ...metadata },
  spec: { containers: [{ name: "main", command: ["sleep"] }], ...spec },
});
const store = (object: any) =>
  face.context.objects.write({ writes: [{ type: "put", ref: refOf(object), value: valueOf(object) }] });
const named = (kind: string, name: string) => ({ apiVersion: "v1", kind, metadata: { name, namespace: "default" } });
const binding = (name: string) => ({
  metadata: { name },
  roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "cluster-admin" },
  subjects: [{ kind: "User", name }],
});

await created(admin, `${rbac}/namespaces/default/rolebindings`, binding("anna"));
await created(admin, `${rbac}/clusterrolebindings`, binding("olga"));
await vi.waitUntil(async () => (await olga(`${core}/pods`)).status === 200);
await store({ apiVersion: unit.apiVersion, kind: "Unit", metadata: { name: unit.name, uid: unit.uid } });
await store(pendingPod(pod({ name: "unit", uid: "1", ownerReferences: [unit] })));
await store(pendingPod(pod({ name: "program", uid: "2", annotations: worker })));
await store(named("ConfigMap", "systemd-shim-1"));
await store(named("Secret", "nomad-variable.db"));

test.for<[string, Call]>([
  ["pods/unit", {}],
  ["pods/program", mergePatch({})],
  ["pods/unit/status", mergePatch({ status: { phase: "Failed" } })],
  ["pods/unit", { method: "DELETE" }],
  ["pods/unit/log", {}],
  ["pods/unit/exec?command=id", {}],
  ["pods/program/attach", post({})],
  ["pods/unit/portforward", post({})],
  ["pods/unit/eviction", post({})],
  ["pods/unit/ephemeralcontainers", mergePatch({})],
  ["bindings", post({ metadata: { name: "unit" }, target: { name: "n" } })],
  ["configmaps/systemd-shim-1", mergePatch({ data: { SHIM_SOURCE: "1" } })],
  ["configmaps/systemd-shim-1", { method: "DELETE" }],
  ["configmaps", post({ metadata: { name: "systemd-shim-2" } })],
  ["secrets/nomad-variable.db", {}],
  ["secrets", post({ metadata: { generateName: "nomad-token.a" } })],
])("rights in the namespace do not reach %s of another face (%j)", async ([path, call]) => {
  const { status, json } = await anna(`${core}/${path}`, call);
  expect([status, json["message"]]).toEqual([403, expect.stringContaining("rights in a namespace are not enough")]);
});

test("lists, deletions of collections and proxies of a namespace's user skip the objects of other faces", async () => {
  for (const kind of ["pods", "secrets", "configmaps"]) {
    expect(JSON.stringify((await anna(`${core}/${kind}`)).json)).not.toMatch(/"(unit|program|nomad-|systemd-)/);
    await anna(`${core}/${kind}`, { method: "DELETE" });
    expect(JSON.stringify((await olga(`${core}/${kind}`)).json)).toMatch(/"(unit|nomad-|systemd-)/);
  }
  expect((await anna(`${core}/pods/unit:80/proxy/`)).status).toBe(404);
  expect((await olga(`${core}/pods/unit`, mergePatch({ metadata: { labels: { a: "b" } } }))).status).toBe(200);
});

const forged: readonly (readonly [string, object, object?])[] = [
  ["annotation revoada.dev/worker is reserved", { annotations: worker }],
  ["assignment is reserved", { annotations: { "supervisor.revoada.dev/assignment": "{}" } }],
  ["label systemd.revoada.dev/id is reserved", { labels: { "systemd.revoada.dev/id": "1" } }],
  ["owner Unit web.service is reserved", { ownerReferences: [unit] }],
  ["belongs to the nomad face", {}, { volumes: [{ name: "v", secret: { secretName: "nomad-variable.db" } }] }],
  [
    "would replace runAsUser",
    { annotations: { "revoada.dev/process": '{"user":"1234"}' } },
    { securityContext: { runAsUser: 2000 } },
  ],
];

test.for(forged)("no pod or template is accepted of which it must be said: %s", async ([reason, metadata, spec]) => {
  const template = pod({ ...metadata, name: undefined }, { ...spec, restartPolicy: "Never" });
  const jobTemplate = { spec: { template: { metadata: template.metadata, spec: template.spec } } };
  const cronJob = { metadata: { name: "c" }, spec: { schedule: "@daily", jobTemplate } };
  expect((await admin(`${core}/pods`, post(pod(metadata, spec)))).json["message"]).toContain(reason);
  expect((await admin("/apis/batch/v1/namespaces/default/cronjobs", post(cronJob))).json["message"]).toContain(reason);
});

test("an update cannot make a pod a face's, or change its user", async () => {
  await created(anna, `${core}/pods`, pod({ name: "later" }));
  for (const annotations of [worker, { "revoada.dev/process": '{"user":"1234"}' }])
    for (const [path, call] of [
      ["", mergePatch({ metadata: { annotations } })],
      ["/status", mergePatch({ metadata: { annotations } })],
      ["/binding", post({ metadata: { annotations }, target: { name: "n" } })],
    ] as const)
      expect((await anna(`${core}/pods/later${path}`, call)).json["message"]).toContain("decides how the pod runs");
});

test("a controller makes no pod from a stored template with a face's annotation", async () => {
  const labels = { app: "old" };
  const template = { metadata: { labels, annotations: worker }, spec: pod({}).spec };
  const spec = { selector: { matchLabels: labels }, template };
  await store({ ...named("ReplicaSet", "old"), apiVersion: "apps/v1", spec });
  await eventually(admin, "/apis/apps/v1/namespaces/default/replicasets/old").toMatchObject({
    status: { conditions: [{ reason: "FailedCreate", message: expect.stringContaining("is reserved") }] },
  });
});

test("a pod that is stored without the API fails if its namespace refuses it, and is charged if not", async () => {
  const scope = "/api/v1/namespaces/applied";
  await created(admin, "/api/v1/namespaces", { metadata: { name: "applied" } });
  await created(admin, `${scope}/resourcequotas`, { metadata: { name: "q" }, spec: { hard: { pods: "1" } } });
  const apply = async (name: string, status: object) => {
    await store(pod({ name, namespace: "applied" }));
    await eventually(admin, `${scope}/pods/${name}`).toMatchObject({ status });
  };
  await apply("a", { phase: "Pending" });
  await apply("b", { phase: "Failed", message: expect.stringContaining("exceeded quota: q") });
  await apply("a", { phase: "Pending" });
  await admin(`${scope}/pods/a`, { method: "DELETE" });
  await apply("b", { phase: "Pending" });
});

test("a dry run refuses what the controllers would ignore, and an update beyond a quota", async () => {
  const containers = Array.from({ length: 257 }, (_, index) => ({ name: `c${index}`, image: "app" }));
  const large = await admin(`${core}/pods?dryRun=All`, post(pod({}, { containers })));
  expect([large.status, large.json["message"]]).toEqual([422, expect.stringContaining("spec.containers")]);
  const scope = "/api/v1/namespaces/dry";
  await created(admin, "/api/v1/namespaces", { metadata: { name: "dry" } });
  await created(admin, `${scope}/services`, { metadata: { name: "s" }, spec: { ports: [{ port: 80 }] } });
  const hard = { "services.nodeports": "0" };
  await created(admin, `${scope}/resourcequotas`, { metadata: { name: "q" }, spec: { hard } });
  const update = await admin(`${scope}/services/s?dryRun=All`, mergePatch({ spec: { type: "NodePort" } }));
  expect(update.json["message"]).toContain("exceeded quota: q");
});

test("policies judge a face's pod as it will run, and leave their reason on it", async () => {
  const matchConstraints = {
    objectSelector: { matchLabels: { judged: "yes" } },
    resourceRules: [{ operations: ["CREATE"], apiGroups: [""], apiVersions: ["v1"], resources: ["pods"] }],
  };
  const policy = async (type: string, spec: object, bound = {}) => {
    const metadata = { name: "p" };
    await created(admin, `${admission}/${type}admissionpolicies`, { metadata, spec: { matchConstraints, ...spec } });
    await created(admin, `${admission}/${type}admissionpolicybindings`, {
      metadata,
      spec: { policyName: "p", ...bound },
    });
  };
  const expression = `[JSONPatch{op: "add", path: "/spec/securityContext", value: {"runAsUser": 2000}}]`;
  await policy("mutating", {
    reinvocationPolicy: "Never",
    mutations: [{ patchType: "JSONPatch", jsonPatch: { expression } }],
  });
  const validations = [{ expression: "has(object.spec.securityContext.runAsUser)", message: "name a user" }];
  await policy("validating", { validations }, { validationActions: ["Deny"] });
  await created(admin, `${core}/pods`, pod({ name: "mutated", labels: { judged: "yes" } }));

  const gated = (name: string, spec = {}) => {
    const metadata = { name, uid: name, namespace: "only-nomad", labels: { judged: "yes" }, annotations: worker };
    return store(pendingPod(pod(metadata, { ...spec, schedulingGates: [{ name: admissionGate }] })));
  };
  await gated("denied");
  await gated("allowed", { securityContext: { runAsUser: 1234 } });
  const pods = "/api/v1/namespaces/only-nomad/pods";
  await eventually(admin, `${pods}/denied`).toMatchObject({
    metadata: { annotations: { [refusalAnnotation]: expect.stringContaining("name a user") } },
    spec: { schedulingGates: [{ name: admissionGate }] },
  });
  await eventually(admin, `${pods}/allowed`).not.toHaveProperty("spec.schedulingGates");
  expect((await admin(`${pods}/allowed`)).json).toHaveProperty("spec.securityContext.runAsUser", 1234);
});
